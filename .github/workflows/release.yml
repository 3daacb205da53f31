# Builds the signed bundle for a tag, and publishes nothing. "Releasing" in CONTRIBUTING.md has the steps around it.
name: Release bundle

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  bundle:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # It holds the signing key and the variables below.
    environment: release
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Without a cache, so that no file from another workflow's run is signed.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - name: Compare the tag with the version
        run: |
          version=$(sed -n 's|^  <version>\(.*\)</version>|\1|p' pom.xml)
          if [[ $version == *-SNAPSHOT || $GITHUB_REF_NAME != "v$version" ]]; then
            echo "The tag is $GITHUB_REF_NAME, but pom.xml has the version $version. Commit a version without -SNAPSHOT, and tag it vVERSION." >&2
            exit 1
          fi
          echo "VERSION=$version" >>"$GITHUB_ENV"
      - name: Import the signing key
        run: gpg --batch --import <<<"${SIGNING_KEY:?add this secret to the environment named release}"
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
      - name: Build and sign
        run: |
          repository=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY
          mvn -B -Prelease deploy -DskipTests \
            -Drelease.url="$repository" -Drelease.scm.url="$repository" -Drelease.scm.connection="scm:git:$repository.git" \
            -Drelease.developer.name="$DEVELOPER_NAME" -Drelease.developer.email="$DEVELOPER_EMAIL" -Drelease.key="$KEY_FINGERPRINT"
          (cd target/release && jar -cMf ../bundle.zip dev/balsa/*/"$VERSION")
          cp "examples/distribution/target/balsa-$VERSION.tar.gz" target
        env:
          DEVELOPER_NAME: ${{ vars.DEVELOPER_NAME }}
          DEVELOPER_EMAIL: ${{ vars.DEVELOPER_EMAIL }}
          KEY_FINGERPRINT: ${{ vars.KEY_FINGERPRINT }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.SIGNING_PASSPHRASE }}
      - uses: actions/upload-artifact@v4
        with:
          name: balsa-${{ github.ref_name }}
          path: |
            target/bundle.zip
            target/balsa-*.tar.gz
          if-no-files-found: error
