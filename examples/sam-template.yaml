# An hourly function and its alarms, around the output of `tenure table print`. Its handler is made with leaderOnly(),
# so runs do not overlap, but a trigger that arrives twice runs twice. See docs/elections/deploy.md.
Transform: AWS::Serverless-2016-10-31
Resources:
  Tenure:
    Type: AWS::Serverless::Application
    Properties:
      Location: tenure.yaml
  Billing:
    Type: AWS::Serverless::Function
    Properties:
      CodeUri: billing/
      Handler: index.handler
      Runtime: nodejs26.x
      Timeout: 60
      Policies:
        - !GetAtt Tenure.Outputs.CandidatePolicyForBillingArn
      Environment:
        Variables:
          TENURE_TABLE: !GetAtt Tenure.Outputs.ElectionsTableName
          TENURE_ELECTION: billing
      Events:
        Hourly:
          Type: ScheduleV2
          Properties:
            ScheduleExpression: rate(1 hour)
  Failed:
    Type: AWS::CloudWatch::Alarm
    Properties:
      Namespace: AWS/Lambda
      MetricName: Errors
      Dimensions: [{ Name: FunctionName, Value: !Ref Billing }]
      Statistic: Sum
      Period: 300 # longer than the timeout: an error counts at the start of its invocation
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanThreshold
      Threshold: 0
      TreatMissingData: notBreaching
  DidNotRun:
    Type: AWS::CloudWatch::Alarm
    Properties:
      Namespace: AWS/Lambda
      MetricName: Invocations
      Dimensions: [{ Name: FunctionName, Value: !Ref Billing }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 65 # the schedule's period, and five minutes
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
