# Checks Tenure in a real AWS account. The set-up is in the first comment of test/e2e/aws/run.mjs.
name: aws

on:
  workflow_dispatch:
    inputs:
      region:
        description: A Region that has been bootstrapped for the CDK
        default: us-east-1
        required: true
      parts:
        description: The parts to run, separated by commas
        default: election,access,job,ecs
        required: true
      "yes":
        description: "yes: create the stacks. Otherwise it only prints their cost"
        type: boolean
        default: false

permissions:
  contents: read

concurrency: aws

jobs:
  e2e:
    runs-on: ubuntu-24.04
    environment: aws
    timeout-minutes: 115 # less than the session
    permissions:
      contents: read
      id-token: write
    env:
      REGION: ${{ inputs.region }}
      PARTS: ${{ inputs.parts }}
      ID: gh${{ github.run_number }}x${{ github.run_attempt }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - run: npm ci
      - id: credentials
        uses: aws-actions/configure-aws-credentials@61815dcd50bd041e203e49132bacad1fd04d2708 # v5.1.1
        with:
          role-to-assume: ${{ secrets.AWS_ROLE_ARN }}
          aws-region: ${{ inputs.region }}
          role-duration-seconds: 7200
          mask-aws-account-id: true
      - run: npm run e2e -- --aws --region "$REGION" --parts "$PARTS" --id "$ID" ${{ inputs.yes && '--yes' || '' }}
        timeout-minutes: 100 # the parts may run in turn
      # GitHub kills a cancelled step within seconds, which is too soon for its own removal.
      - if: ${{ always() && inputs.yes && steps.credentials.outcome == 'success' }}
        run: npm run e2e -- --aws --region "$REGION" --id "$ID" --remove --yes
