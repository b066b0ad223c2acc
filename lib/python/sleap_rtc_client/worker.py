"""The machines of a room."""

from __future__ import annotations

from dataclasses import dataclass
from html import escape
from typing import Any, Dict, List, Optional


@dataclass(frozen=True)
class Worker:
    """One of them, as the room last heard of it.

    Attributes:
        name: What people call it.
        status: ``available``, ``reserved``, ``busy``, ``draining``, ``maintenance`` or ``left``.
        gpu: Its model; ``None`` where it has none.
        gpu_memory_mb: What that has.
        job: What it runs; with several GPUs, the ids with commas between them.
        properties: All that it says of itself.
    """

    name: str
    status: str
    gpu: Optional[str]
    gpu_memory_mb: int
    job: Optional[str]
    properties: Dict[str, Any]


class WorkerTable(List[Worker]):
    """Workers; a table in a notebook, and where it is printed."""

    def rows(self) -> List[List[str]]:
        """The table's cells, its head first."""
        head = ["worker", "status", "GPU", "memory", "job"]
        return [head] + [
            [
                worker.name,
                worker.status,
                worker.gpu or "-",
                f"{worker.gpu_memory_mb / 1000:.0f} GB" if worker.gpu_memory_mb else "-",
                worker.job or "-",
            ]
            for worker in self
        ]

    def __str__(self) -> str:
        rows = self.rows()
        widths = [max(map(len, column)) for column in zip(*rows)]
        return "\n".join(
            "  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip() for row in rows
        )

    def _repr_html_(self) -> str:
        head, *rows = self.rows()

        def cells(tag: str, row: List[str]) -> str:
            return "".join(f"<{tag}>{escape(cell)}</{tag}>" for cell in row)

        body = "".join(f"<tr>{cells('td', row)}</tr>" for row in rows)
        return f"<table><thead><tr>{cells('th', head)}</tr></thead><tbody>{body}</tbody></table>"
