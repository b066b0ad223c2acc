"""Reads a launchd plist or a Windows task with Python's parsers and prints it as JSON."""

import json
import plistlib
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

manager, path, *arguments = sys.argv[1:]
if manager == "launchd":
    print(json.dumps(plistlib.loads(Path(path).read_bytes())))
else:
    task = {node.tag.split("}")[1]: node.text for node in ElementTree.parse(path).iter()}
    print(json.dumps({**task, "expected": subprocess.list2cmdline(arguments)}))
