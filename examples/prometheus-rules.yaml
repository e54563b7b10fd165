# Alerts for elections and jobs. See docs/reference/monitoring.md#scrape-with-prometheus.
# They assume that Prometheus scrapes every candidate, and that candidates run continuously. They suit a Node program too,
# if its OpenTelemetry exporter derives the same names as `--metrics`. If elections in different tables share a name, add
# a label that tells them apart, such as `job`, to each `by`.
# A job has no leader between its runs, so the first two rules leave it out.
groups:
  - name: tenure
    rules:
      # Check `tenure status NAME`, and tenure_election_errors_total for a missing table or permission.
      # If all candidates are down, there is no series and this rule is silent, so alert on `up` too.
      - alert: TenureNoLeader
        expr: |
          sum by (tenure_election_name) (tenure_election_leading) == 0
            unless on (tenure_election_name) tenure_job_runs_total
        for: 1m
        annotations:
          summary: "Election {{ $labels.tenure_election_name }} has candidates but no leader."
      # `tenure history NAME` shows how each term ended: work that keeps exiting, a failing health check, or expiries.
      - alert: TenureFlapping
        expr: |
          delta(max by (tenure_election_name) (tenure_election_term)[15m:1m]) > 5
            unless on (tenure_election_name) tenure_job_runs_total
        annotations:
          summary: "Election {{ $labels.tenure_election_name }} had more than five terms in 15 minutes."
      # Check tenure_election_request_duration_seconds. If requests are fast, the process was paused or its event loop
      # was blocked. Fix the cause, or lengthen the lease.
      - alert: TenureLeaseRunningLow
        expr: |
          sum by (tenure_election_name) (increase(tenure_election_lease_utilization_count[10m]))
            - sum by (tenure_election_name) (increase(tenure_election_lease_utilization_bucket{le="0.7"}[10m])) > 0.5
        annotations:
          summary: "The leader of {{ $labels.tenure_election_name }} had less than 30 % of its lease left."
      # `tenure job status NAME` shows the error and the host.
      - alert: TenureJobFailed
        expr: |
          sum by (tenure_election_name) (increase(tenure_job_runs_total{tenure_job_outcome!="done"}[15m])) > 0
        annotations:
          summary: "A try of job {{ $labels.tenure_election_name }} has failed, or a firing was missed."
      # A host that a deployment stops during a run is not scraped again, so only this rule sees that failure.
      # It ends when the next try starts, or the job is paused. Jobs that use only runOnce() or runDue() lack its gauge.
      - alert: TenureJobUnhealthy
        expr: |
          max by (tenure_election_name, tenure_job_health) (tenure_job_unhealthy) == 1
        annotations:
          summary: "Job {{ $labels.tenure_election_name }} has the state {{ $labels.tenure_job_health }}."
