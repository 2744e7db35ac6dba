name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: screenshots
          path: test/ui/screenshots
          if-no-files-found: ignore

  site:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm run site

  macos:
    runs-on: macos-15
    timeout-minutes: 45
    # Nobody has run Hearth on macOS yet. Remove this line once the job has passed.
    continue-on-error: true
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm test
      - name: Start the server, push a profile and query it
        if: ${{ !cancelled() }}
        run: |
          npm start &
          curl --fail --retry 120 --retry-delay 2 --retry-all-errors http://localhost:4040/ready
          curl --fail --data 'main;work 7' 'http://localhost:4040/ingest?name=shop&format=folded'
          npm start -- top shop --functions | grep -w work
