"""Lets the worker follow, stop and resume sleap-nn, without changing its results."""
