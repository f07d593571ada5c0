# Runs the two commands of the README on a bare Debian 12.
name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  readme:
    strategy:
      fail-fast: false
      matrix:
        command: [deploy/demo, deploy/test]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: rust:1.100-slim-bookworm
      # The scenarios make namespaces and mounts, and need an init that reaps their processes.
      options: --privileged --init
    steps:
      # Without git, the next step gives no repository, and the tests of the source tree need one. Node.js needs libatomic.
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends git ca-certificates libatomic1
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE" && rustup component add rustfmt
      - run: ${{ matrix.command }}
