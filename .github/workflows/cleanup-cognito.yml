# Deletes unused anonymous users each day, if the repository's variables name a user pool
# (docs/server_deployment.md#cognito).
name: Clean up Cognito

on:
  schedule:
    - cron: "43 5 * * *"
  workflow_dispatch:

permissions:
  contents: read
  id-token: write

jobs:
  cleanup:
    if: vars.COGNITO_USER_POOL_ID != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.COGNITO_CLEANUP_ROLE }}
          aws-region: ${{ vars.COGNITO_REGION }}
      - run: npx -y deno@2.9.10 task start cleanup-cognito --older-than 24h
        env:
          COGNITO_USER_POOL_ID: ${{ vars.COGNITO_USER_POOL_ID }}
          COGNITO_REGION: ${{ vars.COGNITO_REGION }}
