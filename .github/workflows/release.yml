name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: npm run package
      - name: Check that the tag names the version
        run: ls "release/hearth-${GITHUB_REF_NAME#v}.tgz"
      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --tag "hearth:$version" --build-arg REVISION="$(git rev-parse HEAD)" \
            --build-arg SOURCE_DATE_EPOCH="$(git log -1 --format=%ct)" .
          docker run --rm "hearth:$version" -version
          docker save --output "release/hearth-image-$version-amd64.tar" "hearth:$version"
          gzip release/*.tar
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: release

  # This is the only job that may write, so it runs none of the project's code or dependencies.
  attach:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: release
      - run: gh release create "$GITHUB_REF_NAME" release/* --draft --verify-tag --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
