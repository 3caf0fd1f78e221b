# Builds and signs a release when a tag such as v1.2.3 is pushed, with the same command as on any machine (CONTRIBUTING.md).
# When started manually, it builds everything and publishes nothing.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  verify:
    uses: ./.github/workflows/verify.yml

  release:
    needs: verify
    runs-on: ubuntu-24.04
    permissions:
      contents: write       # the release with its files
      packages: write       # the images and charts
      id-token: write       # keyless signatures
      attestations: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: "25"
      - uses: sigstore/cosign-installer@v3
      - name: Tools
        run: sudo apt-get update && sudo apt-get install -y debian-archive-keyring help2man jq mmdebstrap skopeo
      - name: Build without publishing
        if: github.event_name != 'push'
        run: ./ensemble release
      - uses: actions/upload-artifact@v4
        if: github.event_name != 'push'
        with:
          name: release
          path: target/release/
      - name: The tag names the version
        if: github.event_name == 'push'
        run: test "$GITHUB_REF_NAME" = "v$(sed -n 's:^  <version>\(.*\)</version>$:\1:p' pom.xml | head -n 1)"
      - name: Build, and push images and charts
        if: github.event_name == 'push'
        env:
          REGISTRY: ghcr.io/${{ github.repository }}
        run: |
          echo "${{ github.token }}" | skopeo login ghcr.io --username "${{ github.actor }}" --password-stdin
          echo "${{ github.token }}" | helm registry login ghcr.io --username "${{ github.actor }}" --password-stdin
          ./ensemble release --push "${REGISTRY,,}"
      - name: Sign
        if: github.event_name == 'push'
        env:
          REGISTRY: ghcr.io/${{ github.repository }}
        run: |
          cosign sign-blob --yes --bundle target/release/SHA256SUMS.sigstore.json target/release/SHA256SUMS
          echo "${{ github.token }}" | cosign login ghcr.io --username "${{ github.actor }}" --password-stdin
          for image in ensemble-server ensemble-operator charts/ensemble charts/ensemble-operator; do
            cosign sign --yes --recursive "${REGISTRY,,}/$image:${GITHUB_REF_NAME#v}"
          done
      - uses: actions/attest-build-provenance@v2
        if: github.event_name == 'push'
        with:
          subject-checksums: target/release/SHA256SUMS
      - name: Publish
        if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --title "$GITHUB_REF_NAME" --notes-file <(awk '/^## /{on=($2==v)} on' v="${GITHUB_REF_NAME#v}" CHANGELOG.md) target/release/*
