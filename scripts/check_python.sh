#!/bin/sh
# Lints the Python files that ruff.toml does not exclude, and type-checks those outside tests/
# along with the network switch and the differential test.
set -eu
cd "$(dirname "$0")/.."
pins=.ci/python/tools.txt
ruff() { uv tool run --quiet --constraints $pins ruff check --no-cache "$@"; }

ruff
# SLEAP's packages have no type information, so their imports are not followed.
ruff --show-files | cut -c "$(pwd -P | wc -c)"- | sed -n 's#^/\(.*\.py\)$#\1#p' |
  awk '!/^tests\// || /^tests\/suites\/system\/(differential|harness\/network)\//' |
  xargs uv tool run --quiet --constraints $pins --with hatchling --with numpy mypy \
    --strict --ignore-missing-imports --follow-imports=silent --cache-dir=/dev/null
