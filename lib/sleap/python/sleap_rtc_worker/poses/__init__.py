"""Reads and writes the tables of `.slp` files."""
