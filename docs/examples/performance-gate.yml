# A GitHub workflow that fails a pull request if a Go benchmark gets slower. See docs/guides/performance-gate.md.
name: Performance
on: pull_request
permissions:
  contents: read
jobs:
  benchmarks:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
        with:
          path: new
      - uses: actions/checkout@v4
        with:
          path: base
          ref: ${{ github.event.pull_request.base.sha }}
      - uses: actions/setup-go@v5
        with:
          go-version-file: new/go.mod
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      # HEARTH_TARBALL is the URL of the file that `npm run package` builds.
      - run: npm install --global "$TARBALL"
        env:
          TARBALL: ${{ vars.HEARTH_TARBALL }}
      # Both builds run at once on one core, so that a busy runner slows them down alike.
      - run: >-
          hearth gate base new --max-increase 10% --markdown "$GITHUB_STEP_SUMMARY"
          -- go test -bench . ./parser
