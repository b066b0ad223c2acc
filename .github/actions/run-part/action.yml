name: Run a part of .ci/run
description: Restores the downloads of earlier runs, and runs one part.

inputs:
  part:
    description: The arguments of .ci/run
    required: true

runs:
  using: composite
  steps:
    - name: Allow the user namespaces that the job sandbox uses
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
    - uses: actions/cache@v4
      with:
        path: |
          ~/.cache/deno/npm
          ~/.npm
        key: npm-${{ runner.os }}-${{ hashFiles('deno.lock', '.ci/run') }}
    - if: startsWith(inputs.part, 'slow') || startsWith(inputs.part, 'seeds') || inputs.part == 'other-user'
      uses: actions/cache@v4
      with:
        path: ~/.cache/sleap-rtc-ci
        key: tools-${{ runner.os }}-${{ hashFiles('.ci/run') }}
    - run: .ci/run ${{ inputs.part }}
      shell: bash
