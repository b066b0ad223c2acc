"""A list that prints as a table, also in a notebook."""

from __future__ import annotations

from html import escape
from typing import TypeVar

Row = TypeVar("Row")


class Table(list[Row]):
    """A list whose subclass defines the table's cells."""

    def rows(self) -> list[list[str]]:
        """Returns the cells, the header first."""
        raise NotImplementedError

    def __str__(self) -> str:
        rows = self.rows()
        widths = [max(map(len, column)) for column in zip(*rows)]
        return "\n".join(
            "  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip()
            for row in rows
        )

    def _repr_html_(self) -> str:
        head, *rows = self.rows()

        def cells(tag: str, row: list[str]) -> str:
            return "".join(f"<{tag}>{escape(cell)}</{tag}>" for cell in row)

        body = "".join(f"<tr>{cells('td', row)}</tr>" for row in rows)
        return f"<table><thead><tr>{cells('th', head)}</tr></thead><tbody>{body}</tbody></table>"
