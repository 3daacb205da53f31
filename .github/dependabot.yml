version: 2

updates:
  - package-ecosystem: maven
    directories: [/, /examples/kotlin]
    schedule:
      interval: weekly
    groups:
      # CI is long, so patches share one pull request.
      patches:
        update-types: [patch]
    ignore:
      # A newer version can write files that an earlier release of Balsa cannot open, or change what a stored
      # command does. Update these by hand.
      - dependency-name: org.rocksdb:rocksdbjni
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: com.h2database:h2
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: org.xerial:sqlite-jdbc
        update-types: [version-update:semver-major, version-update:semver-minor]
      # balsa-opentelemetry depends on the oldest supported API. Raise opentelemetry.version, for its tests, by hand.
      - dependency-name: io.opentelemetry:*
      # The starter builds on Spring Boot 3.5, the oldest supported version.
      - dependency-name: org.springframework.boot:*
        update-types: [version-update:semver-major]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
