name: Run a CI script
description: Restores the downloads of earlier runs, runs the script, and uploads its reports and logs.

inputs:
  command:
    description: .ci/run or .ci/full, with its arguments
    required: true

runs:
  using: composite
  steps:
    - name: Allow the user namespaces that the job sandbox uses
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
    # In a user namespace, root cannot enter another account's private folder.
    - name: Let the sandbox of a test that runs as root reach the checkout
      run: sudo chmod o+x "$HOME"
      shell: bash
    - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
      with:
        node-version-file: package.json
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: |
          ~/.cache/deno/npm
          ~/.npm
        key: npm-${{ runner.os }}-${{ hashFiles('deno.lock', '.ci/install.sh') }}
    # The Python environments are not cached: each takes 7 GB, and a repository may cache 10 GB.
    - run: ${{ inputs.command }}
      shell: bash
    - if: failure()
      name: Collect the logs of failed tests
      run: sudo find /tmp -maxdepth 1 -name 'sleap-rtc-logs-*' -exec cp -r --no-preserve=mode {} dist/ci \;
      shell: bash
    - if: ${{ !cancelled() }}
      uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with:
        name: results-${{ github.job }}-${{ strategy.job-index }}
        path: |
          dist/ci
          dist/screenshots
        overwrite: true
