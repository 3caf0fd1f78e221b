version: 2
updates:
  - package-ecosystem: maven
    directories: ["/", "/images"]
    schedule:
      interval: weekly
    groups:
      # The Operator SDK is built against one version of Fabric8 and Jackson.
      kubernetes:
        patterns: ["io.fabric8:*", "io.javaoperatorsdk:*", "com.fasterxml.jackson*"]
      others:
        patterns: ["*"]
        update-types: [minor, patch]
    ignore:
      # The tests use JUnit 5.
      - dependency-name: "org.junit*"
        update-types: ["version-update:semver-major"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
