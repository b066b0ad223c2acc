"""Prints each way in which the worker's package departs from its inventory. Arguments: SOURCE...

Each SOURCE is the text of a further module, which tests use to plant a fault.
"""

import ast
import collections
import sys
from pathlib import Path

import sleap_rtc_worker
from sleap_rtc_worker.upstream.inventory import FEATURES

MECHANISM = {"patch", "intercept", "patched", "patched_copy"}
OTHER_MECHANISMS = {"setattr", "delattr", "mock", "__dict__", "__setattr__"}
WRAPPERS = {"staticmethod", "classmethod", "property", "functools.partial", "functools.cache"}
# These are public, despite their underscore.
PUBLIC = {"_exit", "_asdict", "_fields", "_make", "_replace"}
# Python means these to be set.
SETTINGS = {"sys.argv", "sys.path", "sys.modules['__main__'].__spec__"}

patches = [name for feature in FEATURES.values() for name in feature.patches]
declared = patches + [name for feature in FEATURES.values() for name in feature.uses]
declared_words = {word for name in declared for word in name.replace(":", ".").split(".")}
paths = Path(sleap_rtc_worker.__file__).parent.rglob("*.py")
sources = [(path.name, path.read_text("utf-8")) for path in paths if path.name != "patching.py"]
sources += [("planted", source) for source in sys.argv[1:]]
modules = [(name, list(ast.walk(ast.parse(source)))) for name, source in sources]
# The fields of our own classes, such as those of the hooks, may hold functions.
own_fields = {
    field.target.id
    for _, nodes in modules
    for node in nodes
    if isinstance(node, ast.ClassDef)
    for field in node.body
    if isinstance(field, ast.AnnAssign)
}


def root_of(node):
    return next((inner.id for inner in ast.walk(node) if isinstance(inner, ast.Name)), None)


def called(node):
    return ast.unparse(node.func) if isinstance(node, ast.Call) else None


def is_own(attribute):
    return ast.unparse(attribute.value) == "self" or attribute.attr in own_fields


def words_of(node):
    """Returns the names that a node takes from other objects or modules."""
    if isinstance(node, ast.Attribute) and not is_own(node):
        return [node.attr]
    if isinstance(node, ast.alias):
        return node.name.split(".")
    if isinstance(node, ast.ImportFrom):
        return (node.module or "").split(".")
    if called(node) in ("getattr", "hasattr") and isinstance(node.args[1], ast.Constant):
        return [node.args[1].value]
    return []


def is_bare_patch(node, foreign, functions):
    if isinstance(node, ast.Attribute) and not isinstance(node.ctx, ast.Load):
        return root_of(node) in foreign and ast.unparse(node) not in SETTINGS
    if isinstance(node, ast.Assign):
        value = node.value
        is_function = (
            isinstance(value, ast.Lambda)
            or ast.unparse(value) in functions
            or called(value) in WRAPPERS
        )
        return is_function and any(
            isinstance(one, ast.Attribute) and not is_own(one) for one in node.targets
        )
    if called(node) == "vars":
        return root_of(node.args[0]) in foreign
    return bool(OTHER_MECHANISMS & {called(node), *words_of(node)})


places = collections.Counter()
for module, nodes in modules:
    imports = [node for node in nodes if isinstance(node, (ast.Import, ast.ImportFrom))]
    aliases = [alias for node in imports if not getattr(node, "level", 0) for alias in node.names]
    foreign = {alias.asname or alias.name.split(".")[0] for alias in aliases}
    functions = {node.name for node in nodes if isinstance(node, ast.FunctionDef)}
    for node in nodes:
        if called(node) in MECHANISM:
            places[ast.literal_eval(node.args[0])] += 1
        if is_bare_patch(node, foreign, functions):
            print(f"{module}: patches without patching.py: {ast.unparse(node)}")
        for word in set(words_of(node)) - declared_words - PUBLIC:
            if word.startswith("_") and not word.endswith("__"):
                print(f"{module}: uses an undeclared private name: {word}")
for name in sorted({*places, *declared}):
    if declared.count(name) != 1 or places[name] != patches.count(name):
        print(f"{name}: declarations {declared.count(name)}, patches {places[name]}")
