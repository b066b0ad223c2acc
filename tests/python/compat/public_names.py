"""Prints the public names and parameters of the package, for `deno task compat`."""

import inspect
import json

import sleap_rtc_client as package

found = []
for name in package.__all__:
    kind = getattr(package, name)
    found += [name, *(f"{name}.{field}" for field in getattr(kind, "__annotations__", []))]
    for key, member in inspect.getmembers(kind):
        if key.startswith("_") and (key != "__init__" or name == "Job"):
            continue
        found.append(f"{name}.{key}")
        for place, p in enumerate(
            inspect.signature(member).parameters.values() if inspect.isfunction(member) else []
        ):
            found.append(f"{name}.{key}({'**' if p.kind == p.VAR_KEYWORD else p.name})")
            if p.kind == p.POSITIONAL_OR_KEYWORD:
                found.append(f"{name}.{key}({p.name} at position {place})")
            if p.default is not p.empty:
                found.append(f"{name}.{key}({p.name} is optional)")
print(json.dumps({"names": found}))
