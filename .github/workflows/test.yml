name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # by the nightly workflow

permissions:
  contents: read

# Only a pull request cancels its earlier run. A push runs the suites for its own commits alone, so each has its own group.
concurrency:
  group: test-${{ github.event.pull_request.number || format('run-{0}', github.run_id) }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: gate, command: .ci/run }
          - { name: election, command: "npm test -- --suite election $SINCE" }
          - { name: cells, command: "npm test -- --suite cells $SINCE" }
          - { name: tasks, command: "npm test -- --suite tasks $SINCE" }
          - { name: locks, command: "npm test -- --suite locks $SINCE" }
          - { name: postgres, command: "npm test -- --suite postgres $SINCE" }
          - { name: forward, command: "npm test -- --suite forward $SINCE" }
          - { name: tools, command: "npm test -- --suite tools $SINCE" }
          - { name: languages, command: "npm test -- --suite languages $SINCE" }
          - { name: python, command: "npm test -- --suite python $SINCE" }
          - { name: aws, command: "npm test -- --suite aws $SINCE" }
          - { name: templates, command: "npm test -- --suite templates $SINCE" }
          - { name: docs, command: "npm test -- --suite docs $SINCE" }
          - { name: package, command: "npm test -- --suite package $SINCE" }
          - { name: harness, command: "npm test -- --suite harness $SINCE" }
          - { name: upgrade, command: "npm test -- --suite upgrade $SINCE" }
    env:
      # A suite ends at once if nothing that it depends on has changed. Without a base, as at night, all of them run.
      SINCE: >-
        ${{ github.event.pull_request.base.sha && format('--since {0}', github.event.pull_request.base.sha)
        || github.event.before && !github.event.created && !github.event.forced && format('--since {0}', github.event.before)
        || '' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the last release is built from its commit
      - uses: ./.github/actions/setup
        with:
          cache: ${{ matrix.name }}
      - run: ${{ matrix.command }}
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: ${{ !cancelled() }}
        with:
          name: test-times-${{ matrix.name }}
          path: test-times.json
          if-no-files-found: ignore
          overwrite: true # when the job is run again
