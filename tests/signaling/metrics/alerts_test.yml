# For `promtool test rules`: every alert fires for the sick server, and none for the one with hiccups.
rule_files: [../../../deploy/prometheus-alerts.yml]
tests:
  - interval: 1m
    input_series:
      - series: up{job="sleap-rtc", instance="sick"}
        values: 0+0x20
      - series: up{job="sleap-rtc", instance="well"}
        values: 1+0x18 0 0
      - series: sleap_rtc_servers{job="sleap-rtc", instance="sick"}
        values: 0+0x20
      - series: sleap_rtc_servers{job="sleap-rtc", instance="well"}
        values: 3+0x19 0
      - series: sleap_rtc_leases_lost_total{job="sleap-rtc", instance="sick"}
        values: 0+1x20
      - series: sleap_rtc_leases_lost_total{job="sleap-rtc", instance="well"}
        values: 0+0x9 1+0x10
      - series: sleap_rtc_refusals_total{job="sleap-rtc", instance="sick", code="SERVER_BUSY"}
        values: 0+1x20
      - series: sleap_rtc_refusals_total{job="sleap-rtc", instance="well", code="SERVER_BUSY"}
        values: 0+0x17 9+0x2
      - series: sleap_rtc_sockets{job="sleap-rtc", instance="sick"}
        values: 9500+0x20
      - series: sleap_rtc_sockets{job="sleap-rtc", instance="well"}
        values: 8000+0x20
      - series: sleap_rtc_refusals_total{job="sleap-rtc", instance="sick", code="ROOM_REFUSED"}
        values: 0+120x20
      - series: sleap_rtc_refusals_total{job="sleap-rtc", instance="well", code="ROOM_REFUSED"}
        values: 0+6x20
      - series: sleap_rtc_refusals_total{job="sleap-rtc", instance="sick", code="SLOW_READER"}
        values: 0+1x20
      - series: sleap_rtc_refusals_total{job="sleap-rtc", instance="well", code="SLOW_READER"}
        values: 0+0x17 1+0x2
      - series: sleap_rtc_discovery_seconds_bucket{job="sleap-rtc", instance="sick", le="0.1"}
        values: 0+0x20
      - series: sleap_rtc_discovery_seconds_bucket{job="sleap-rtc", instance="well", le="0.1"}
        values: 0+9x20
      - series: sleap_rtc_discovery_seconds_bucket{job="sleap-rtc", instance="sick", le="1"}
        values: 0+9x20
      - series: sleap_rtc_discovery_seconds_bucket{job="sleap-rtc", instance="well", le="1"}
        values: 0+9x20
      - series: sleap_rtc_discovery_seconds_bucket{job="sleap-rtc", instance="sick", le="+Inf"}
        values: 0+9x20
      - series: sleap_rtc_discovery_seconds_bucket{job="sleap-rtc", instance="well", le="+Inf"}
        values: 0+9x20
      - series: process_resident_memory_bytes{job="sleap-rtc", instance="sick"}
        values: 1e9+0x20
      - series: process_resident_memory_bytes{job="sleap-rtc", instance="well"}
        values: 5e8+0x20
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="SleapRtcDown", instance="sick"}', value: 1 }
          - { labels: '{alertname="SleapRtcOutOfCluster", instance="sick"}', value: 1 }
          - { labels: '{alertname="SleapRtcLosesLeases", instance="sick"}', value: 1 }
          - { labels: '{alertname="SleapRtcBusy", instance="sick"}', value: 1 }
          - { labels: '{alertname="SleapRtcNearlyFull", instance="sick"}', value: 1 }
          - { labels: '{alertname="SleapRtcWrongTokens", instance="sick"}', value: 1 }
          - { labels: '{alertname="SleapRtcSlowReaders", instance="sick"}', value: 1 }
          - { labels: '{alertname="SleapRtcSlowDiscovery", instance="sick"}', value: 1 }
          - { labels: '{alertname="SleapRtcMemory", instance="sick"}', value: 1 }
  - name: the last worker leaves for a restart, and later for good
    interval: 1m
    input_series:
      - series: sleap_rtc_workers{job="sleap-rtc", instance="first"}
        values: 0+0x19 2+0x9 0+0x4 1+0x9 0+0x20
      - series: sleap_rtc_workers{job="sleap-rtc", instance="second"}
        values: 0+0x65
    promql_expr_test:
      # A server that has never had a worker.
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 19m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 34m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples: [{ labels: '{alertname="SleapRtcNoWorkers"}', value: 1 }]
