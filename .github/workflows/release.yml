# Publishes the package when a person starts it on a tag such as v1.2.3. npm takes the workflow's own identity for a
# password ("trusted publishing", set up once in the package's settings) and signs where the package was built, from
# which commit: its provenance.
name: release

on:
  workflow_dispatch:

permissions: {}

jobs:
  # Fails within a minute for the reasons that would otherwise stop the publication after all the tests.
  publishable:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - name: The tag names a new version of a package that this repository publishes
        run: |
          fail() { echo "::error::$1"; exit 1; }
          name=$(jq -r .name package.json)
          version=$(jq -r .version package.json)
          [ "$GITHUB_REF" = "refs/tags/v$version" ] ||
            fail "Start this workflow on the tag v$version, which is the version in package.json. It was started on $GITHUB_REF."

          url="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          advice="If the name is yours, publish one version by hand with repository.url set to git+$url.git, and set up trusted publishing."
          published=$(npm view "$name" name versions repository --json | jq '[.] | flatten | last') ||
            fail "npm did not return the package $name. $advice"
          repository=$(jq -r '.repository | .url? // . // "no repository"' <<<"$published")
          repository=${repository#git+}
          repository=${repository%.git}
          [ "${repository,,}" = "${url,,}" ] ||
            fail "The package $name on npm names $repository, and this is $url. $advice"
          jq -e --arg version "$version" '[.versions] | flatten | all(. != $version)' <<<"$published" >/dev/null ||
            fail "$name $version is already published. Set the next version, and tag that commit."
        shell: bash # with pipefail

  test:
    needs: publishable
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    strategy:
      fail-fast: false
      matrix:
        part:
          - gate
          - suite:election
          - suite:cells
          - suite:tasks
          - suite:locks
          - suite:postgres
          - suite:forward
          - suite:tools
          - suite:languages
          - suite:python
          - suite:aws
          - suite:templates
          - suite:docs
          - suite:package
          - suite:harness
          - suite:upgrade
          - e2e
          - releases
          - outcomes
          - package
          - nemesis
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the last release is built from its commit
      - uses: ./.github/actions/setup
        with:
          cache: release-${{ matrix.part }}
      - if: matrix.part == 'gate'
        run: .ci/run
      - if: matrix.part != 'gate'
        run: npm run test:long -- --release ${{ matrix.part }}
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: ${{ !cancelled() }}
        with:
          name: test-times-${{ strategy.job-index }} # an artifact's name cannot have the colon of a suite
          path: test-times.json
          if-no-files-found: ignore
          overwrite: true # when the job is run again

  publish:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: release
    permissions:
      contents: write # the release, with the list of what is in the package
      id-token: write # the identity
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - run: npm ci --ignore-scripts
      - name: Name this repository in the package, without which npm refuses the provenance
        run: |
          url="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          npm pkg set repository.type=git "repository.url=git+$url.git" "homepage=$url#readme" "bugs.url=$url/issues"
      - run: npm run build
      - run: npm pkg delete scripts.prepare # or npm warns about it on each install
      - run: npm pack --ignore-scripts
      - name: List what an install of the package brings (CycloneDX)
        run: |
          mkdir installed && cd installed
          echo '{ "name": "installed", "version": "1.0.0", "private": true }' >package.json
          npm install --package-lock-only --ignore-scripts ../tenure-*.tgz
          npm sbom --package-lock-only --sbom-format cyclonedx >../sbom.cdx.json
      - run: npm publish --provenance --access public --ignore-scripts ./tenure-*.tgz
      - name: Release on this site
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" sbom.cdx.json --verify-tag --generate-notes
