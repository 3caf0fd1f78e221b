# Runs `mvn verify`. On Linux the cluster tests start k3s through Testcontainers; on macOS, which has no Docker here, they are skipped.
name: verify
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency:
  group: verify-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - uses: azure/setup-helm@v4
        with:
          version: v3.22.1 # The charts' golden files are rendered by Helm 3.
      - name: Images, promtool for the alerts, and Spin for the model
        if: runner.os == 'Linux'
        run: |
          sudo apt-get update && sudo apt-get install -y --no-install-recommends prometheus spin
          images/build
          echo ENSEMBLE_E2E_REQUIRE_CLUSTER=true >>"$GITHUB_ENV"
          echo ENSEMBLE_REQUIRE_SPIN=true >>"$GITHUB_ENV"
      - run: mvn -B -ntp verify
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: reports-${{ matrix.os }}
          path: |
            **/target/*-reports/
            e2e/target/
            !e2e/target/test-classes/
