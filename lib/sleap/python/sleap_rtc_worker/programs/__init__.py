"""The programs that the worker starts, and the two ways in which they run sleap-nn."""
