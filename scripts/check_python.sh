#!/bin/sh
# Checks the format and lint of the Python files that ruff.toml does not exclude, and the types of
# those outside tests/ along with the network switch, the differential test and the upgrade task.
set -eu
cd "$(dirname "$0")/.."
pins=.ci/python/tools.txt
ruff() { uv tool run --quiet --constraints $pins ruff "$@" --no-cache; }

ruff format --check
ruff check
# SLEAP's packages have no type information, so their imports are not followed.
ruff check --show-files | cut -c "$(pwd -P | wc -c)"- | sed -n 's#^/\(.*\.py\)$#\1#p' |
  awk '!/^tests\// || /^tests\/suites\/(upgrade|system\/(differential|harness\/network))\//' |
  xargs uv tool run --quiet --constraints $pins --with hatchling --with numpy mypy \
    --strict --ignore-missing-imports --follow-imports=silent --cache-dir=/dev/null
