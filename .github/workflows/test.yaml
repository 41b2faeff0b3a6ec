# `.ci/run` for each change, and all long tests each night. release.yaml calls it as well.
name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      long: { description: Run the long tests too, type: boolean, default: true }
  workflow_call:
    inputs:
      long: { description: Run the long tests too, type: boolean, default: false }

permissions:
  contents: read

concurrency:
  group: test-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v4
        with:
          # The long test of upgrades builds an earlier commit.
          fetch-depth: 0
          persist-credentials: false
      # The tests are written for Debian 12 and its packages. They mount, and start engines of their own: so the
      # container is privileged, sees the machine's devices and control groups, and has /tmp outside of its overlay.
      - name: Test in Debian 12
        env:
          SCRIPT: ${{ (inputs.long || github.event_name == 'schedule') && 'npm run test:all' || '.ci/run' }}
        run: |
          sudo modprobe -a fuse loop overlay bridge veth vxlan ebtables
          docker run --rm --init --privileged --cgroupns=host -e CI=true -e SCRIPT \
            -v /dev:/dev -v /tmp -v "$PWD:/source:ro" node:26-bookworm \
            sh -ec 'cp -r /source /tmp/holdfast && cd /tmp/holdfast && $SCRIPT'
