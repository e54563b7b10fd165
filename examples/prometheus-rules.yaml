# Alerts for elections and jobs. See docs/reference/metrics.md.
groups:
  - name: tenure
    rules:
      - alert: TenureNoLeader
        expr: |
          sum by (tenure_election_name) (tenure_election_leading) == 0
            unless on (tenure_election_name) tenure_job_runs_total
        for: 1m
        annotations:
          summary: "Election {{ $labels.tenure_election_name }} has candidates but no leader."
      - alert: TenureFlapping
        expr: |
          delta(max by (tenure_election_name) (tenure_election_term)[15m:1m]) > 5
            unless on (tenure_election_name) tenure_job_runs_total
        annotations:
          summary: "Election {{ $labels.tenure_election_name }} had more than five terms in 15 minutes."
      - alert: TenureLeaseRunningLow
        expr: |
          sum by (tenure_election_name) (increase(tenure_election_lease_utilization_count[10m]))
            - sum by (tenure_election_name) (increase(tenure_election_lease_utilization_bucket{le="0.7"}[10m])) > 0.5
        annotations:
          summary: "The leader of {{ $labels.tenure_election_name }} had less than 30 % of its lease left."
      - alert: TenureJobFailed
        expr: |
          sum by (tenure_election_name) (increase(tenure_job_runs_total{tenure_job_outcome!="done"}[15m])) > 0
        annotations:
          summary: "A try of job {{ $labels.tenure_election_name }} has failed, or a firing was missed."
      # A host that a deployment stops during a run is not scraped again, so only this rule sees that failure.
      - alert: TenureJobUnhealthy
        expr: |
          max by (tenure_election_name, tenure_job_health) (tenure_job_unhealthy) == 1
        annotations:
          summary: "Job {{ $labels.tenure_election_name }} has the state {{ $labels.tenure_job_health }}."
