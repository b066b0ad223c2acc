"""Runs programs in forks of a process that has imported sleap-nn."""
