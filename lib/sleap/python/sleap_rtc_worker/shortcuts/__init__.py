"""Gives the results of sleap-nn in less time or memory."""
