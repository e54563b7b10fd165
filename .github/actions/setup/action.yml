name: setup
description: Installs the programs that the tests need, and restores their downloads.

inputs:
  node:
    description: The version of Node.
    default: "26"
  cache:
    description: The name of this job's cache. Each job downloads different things.
    required: true

runs:
  using: composite
  steps:
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with:
        node-version: ${{ inputs.node }}
        cache: npm
    - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-go@7a3fe6cf4cb3a834922a1244abfce67bcef6a0c5 # v6.2.0
      with:
        go-version: "1.27"
        cache: false # see below
    - uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
      with:
        python-version: "3.15"
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476
      with:
        micromamba-version: 2.9.0-0
        init-shell: none
    # Only the package managers' own caches, which they validate, so that an old entry cannot change a result.
    - uses: actions/cache@cdf6c1fa76f9f475f3d7449005a359c84ca0f306 # v5.0.3
      with:
        path: |
          ~/.m2/repository
          ~/.cache/pip
          ~/.cache/go-build
          ~/go/pkg/mod
        key: ${{ inputs.cache }}-${{ hashFiles('package-lock.json', '**/go.sum', '**/pom.xml', '**/*requirements*.txt') }}
        restore-keys: ${{ inputs.cache }}-
    - name: Install Maven, by means of the runner's own
      env:
        VERSION: 3.10.3
        SHA512: 7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
      run: |
        cd "$RUNNER_TEMP"
        mvn --batch-mode --quiet dependency:copy -DoutputDirectory="$PWD" -Dartifact="org.apache.maven:apache-maven:$VERSION:tar.gz:bin"
        echo "$SHA512  apache-maven-$VERSION-bin.tar.gz" | sha512sum --check
        tar -xzf "apache-maven-$VERSION-bin.tar.gz"
        echo "$PWD/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
      shell: bash
    - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0 # for the rehearsal and the guardian's test
      shell: bash
