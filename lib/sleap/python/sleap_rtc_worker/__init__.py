"""The programs that a worker runs in sleap-nn's Python, and the modules that they share.

A program is a module whose `main` takes the arguments of its command line. Importing a module has
no other effect, because `warm_server.py` imports some before it knows the task.
"""
