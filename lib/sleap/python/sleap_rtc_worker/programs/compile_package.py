"""Writes this package's bytecode for the running Python, where it is missing or damaged.

This file runs as a script, because an import fails if its bytecode is damaged.
"""

import marshal
import py_compile
from importlib.util import MAGIC_NUMBER, cache_from_source, source_hash
from pathlib import Path

# The flags of PEP 552 for bytecode that is valid only for a source with the same hash.
CHECKED_HASH = (0b11).to_bytes(4, "little")


def is_compiled(source: Path) -> bool:
    header = MAGIC_NUMBER + CHECKED_HASH + source_hash(source.read_bytes())
    try:
        bytecode = Path(cache_from_source(str(source))).read_bytes()
        return bytecode.startswith(header) and bool(marshal.loads(bytecode[len(header) :]))
    except (OSError, EOFError, ValueError, TypeError):
        return False


def main() -> None:
    mode = py_compile.PycInvalidationMode.CHECKED_HASH
    # On some disks, macOS puts a binary `._NAME.py` beside each module.
    for source in Path(__file__).parents[1].rglob("[!.]*.py"):
        if not is_compiled(source):
            py_compile.compile(str(source), doraise=True, invalidation_mode=mode)


if __name__ == "__main__":
    main()
