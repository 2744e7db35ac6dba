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
      # The sides take turns on one machine, so that a slow minute affects both.
      - name: Record
        run: |
          for _ in 1 2 3 4 5; do
            hearth exec -o runs/base/ -- go test -C base -run '^$' -bench . ./parser
            hearth exec -o runs/new/ -- go test -C new -run '^$' -bench . ./parser
          done
      - run: hearth check runs/base/ runs/new/ --max-increase 10% --markdown "$GITHUB_STEP_SUMMARY"
