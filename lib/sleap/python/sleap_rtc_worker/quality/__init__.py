"""Measures predictions and their videos."""
