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
      - uses: actions/checkout@v4
      - uses: aws-actions/configure-aws-credentials@v4
        with:
          role-to-assume: ${{ vars.COGNITO_CLEANUP_ROLE }}
          aws-region: ${{ vars.COGNITO_REGION }}
      - run: npx -y deno@2.9.6 task start cleanup-cognito --older-than 24h
        env:
          COGNITO_USER_POOL_ID: ${{ vars.COGNITO_USER_POOL_ID }}
          COGNITO_REGION: ${{ vars.COGNITO_REGION }}
