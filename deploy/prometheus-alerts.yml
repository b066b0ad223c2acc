# Alerts for signaling servers. Name this file under `rule_files`, and scrape each server in a job
# called sleap-rtc.
groups:
  - name: sleap-rtc
    rules:
      - alert: SleapRtcDown
        expr: up{job="sleap-rtc"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Running jobs go on, but nobody can join by this server. Check its service, and the token of /metrics.
      - alert: SleapRtcNoWorkers
        expr: sum(sleap_rtc_workers) == 0 and sum(max_over_time(sleap_rtc_workers[7d])) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: All workers have left
          description: No room has a worker, although one had in the last week. New jobs wait. Check the workers' services and their network.
      - alert: SleapRtcOutOfCluster
        expr: sleap_rtc_servers == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is out of its cluster"
          description: It cannot reach Redis and takes no peers. Its log says why.
      - alert: SleapRtcLosesLeases
        expr: increase(sleap_rtc_leases_lost_total[30m]) > 2
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps losing its lease"
          description: Each time its peers are disconnected. Look for a starved machine or a slow Redis, or raise --cluster-lease.
      - alert: SleapRtcBusy
        expr: sum by (instance) (rate(sleap_rtc_refusals_total{code=~"SERVER_BUSY|SERVER_FULL"}[2m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} turns requests away"
          description: Its store or identity provider does not answer, or it has as many rooms or relayed links as it may.
      - alert: SleapRtcNearlyFull
        expr: sleap_rtc_sockets > 9000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is near its limit of 10,000 sockets"
          description: Add a server (docs/server_deployment.md#clusters).
      - alert: SleapRtcWrongTokens
        expr: sum by (instance) (rate(sleap_rtc_refusals_total{code=~"ROOM_REFUSED|RATE_LIMITED"}[5m])) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses many invites"
          description: Somebody guesses or floods, or many machines have an old invite. The log has their addresses.
      - alert: SleapRtcSlowReaders
        expr: rate(sleap_rtc_refusals_total{code="SLOW_READER"}[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps dropping peers that read too slowly"
          description: Check the server's line, and lower --relay-rate if files fill it.
      - alert: SleapRtcSlowDiscovery
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(sleap_rtc_discovery_seconds_bucket{way!="direct"}[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lists workers slowly"
          description: The server, its store or some rooms' admin workers are overloaded.
      - alert: SleapRtcMemory
        expr: process_resident_memory_bytes{job="sleap-rtc"} > 4e8 + 5e4 * sleap_rtc_sockets
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} holds more memory than its sockets explain"
          description: Restart it, and report it if that comes back.
