"""Handles a stage's order, memory, GPU and exit."""
