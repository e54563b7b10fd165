name: nightly

on:
  # GitHub disables schedules in a new fork. Enable this workflow under Actions, or it never runs there.
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suites:
    uses: ./.github/workflows/test.yml

  newest-node:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the last release is built from its commit
      - uses: ./.github/actions/setup
        with:
          node: latest
          cache: newest-node
      - run: npm test -- --ci # the gate's checks, on this Node

  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part:
          [
            versions,
            mutants,
            alarms,
            e2e,
            robustness,
            releases,
            outcomes,
            package,
            coverage,
            all-seeds,
            models,
            nemesis,
            rehearsal,
            clients,
            etcd,
            registry,
          ]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the last release is built from its commit
      - uses: ./.github/actions/setup
        with:
          cache: long-${{ matrix.part }}
      - run: npm run test:long -- ${{ matrix.part }}
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: ${{ !cancelled() }}
        with:
          name: test-times-${{ matrix.part }}
          path: test-times.json
          overwrite: true # when the job is run again
