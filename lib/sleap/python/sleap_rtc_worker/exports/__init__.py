"""Writes tables and NWB files."""
