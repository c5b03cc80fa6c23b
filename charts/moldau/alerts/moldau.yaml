# Alert rules of Moldau, for Prometheus. What each means and what to do: docs/alerts.md. The chart ships the same
# file as a PrometheusRule. Labels namespace, moldau_cluster, component and pod come from the scrape
# (charts/moldau/templates/podmonitors.yaml, manifests/prometheus.yaml).
groups:
  - name: moldau-cluster
    rules:
      - alert: MoldauOfflinePartitions
        expr: max by (namespace, moldau_cluster) (moldau_cluster_partitions_ailing{state="offline"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.moldau_cluster }} can be neither read nor written"
          description: "No replica that holds what was acknowledged is there. Start the brokers that `moldau cluster health` names."
          runbook: docs/alerts.md#moldauofflinepartitions
      - alert: MoldauPartitionsUnderMinIsr
        expr: max by (namespace, moldau_cluster) (moldau_cluster_partitions_ailing{state="under_min_isr"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.moldau_cluster }} refuse writes with acks=all"
          description: "Fewer replicas are in sync than min.insync.replicas."
          runbook: docs/alerts.md#moldaupartitionsunderminisr
      - alert: MoldauUnderReplicatedPartitions
        expr: max by (namespace, moldau_cluster) (moldau_cluster_partitions_ailing{state="under_replicated"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.moldau_cluster }} have replicas that are not in sync"
          description: "They catch up by themselves once their brokers run; for 10 minutes they have not."
          runbook: docs/alerts.md#moldauunderreplicatedpartitions
      - alert: MoldauBrokerDown
        expr: max by (namespace, moldau_cluster) (moldau_cluster_brokers{state="fenced"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} brokers of {{ $labels.moldau_cluster }} are not there"
          description: "Registered brokers send no heartbeat."
          runbook: docs/alerts.md#moldaubrokerdown
      - alert: MoldauNoActiveController
        expr: >-
          (sum by (namespace, moldau_cluster) (moldau_controller_leading)
          or 0 * count by (namespace, moldau_cluster) (up{component="controller"})) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No controller of {{ $labels.moldau_cluster }} leads"
          description: "No leader can be elected for a partition, no topic made. Most of the controllers are not there, or do not reach each other."
          runbook: docs/alerts.md#moldaunoactivecontroller
      - alert: MoldauControllerDown
        expr: >-
          max by (namespace, moldau_cluster) (moldau_controller_voters)
          - count by (namespace, moldau_cluster) (moldau_controller_voters) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} controllers of {{ $labels.moldau_cluster }} are not there"
          description: "The quorum has more voters than controllers answer. One more may be one too many."
          runbook: docs/alerts.md#moldaucontrollerdown
      - alert: MoldauControllerBehind
        expr: >-
          max by (namespace, moldau_cluster, pod) (moldau_controller_committed_offset)
          < on (namespace, moldau_cluster) group_left ()
          max by (namespace, moldau_cluster) (moldau_controller_committed_offset offset 5m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Controller {{ $labels.pod }} of {{ $labels.moldau_cluster }} is more than five minutes behind"
          description: "It does not take part: should another fail, it cannot stand in at once."
          runbook: docs/alerts.md#moldaucontrollerbehind
      - alert: MoldauUncleanElection
        expr: sum by (namespace, moldau_cluster) (increase(moldau_controller_unclean_elections_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "A leader of {{ $labels.moldau_cluster }} was elected that may lack acknowledged records"
          description: "Somebody asked for it, or unclean.leader.election.enable is on."
          runbook: docs/alerts.md#moldauuncleanelection
      - alert: MoldauMetadataLogFailed
        expr: max by (namespace, moldau_cluster, pod) (moldau_controller_failed) > 0
        labels: {severity: critical}
        annotations:
          summary: "Controller {{ $labels.pod }} took its metadata log out of service"
          description: "A write or a sync failed. What the disk holds is unknown until the controller is started again."
          runbook: docs/alerts.md#moldaumetadatalogfailed
  - name: moldau-brokers
    rules:
      - alert: MoldauLogDirectoryFailed
        expr: max by (namespace, moldau_cluster, pod) (moldau_log_directory_failed) > 0
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.pod }} took its log directory out of service"
          description: "A write or a sync failed. What the disk holds is unknown until the broker is started again."
          runbook: docs/alerts.md#moldaulogdirectoryfailed
      - alert: MoldauDiskFilling
        expr: >-
          min by (namespace, moldau_cluster, pod)
          (moldau_log_directory_free_bytes / (moldau_log_directory_size_bytes > 0)) < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the disk of {{ $labels.pod }} is free"
          description: "A full disk refuses writes. Grow the volume, or keep less."
          runbook: docs/alerts.md#moldaudiskfilling
      - alert: MoldauDiskNearlyFull
        expr: >-
          min by (namespace, moldau_cluster, pod)
          (moldau_log_directory_free_bytes / (moldau_log_directory_size_bytes > 0)) < 0.05
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the disk of {{ $labels.pod }} is free"
          description: "Writes are about to be refused."
          runbook: docs/alerts.md#moldaudisknearlyfull
      - alert: MoldauSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (namespace, moldau_cluster, pod, le)
          (rate(moldau_flush_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs to the disk of {{ $labels.pod }} take {{ $value | humanizeDuration }}"
          description: "Every acknowledgement of acks=all waits for one."
          runbook: docs/alerts.md#moldauslowdisk
      - alert: MoldauUncleanablePartitions
        expr: max by (namespace, moldau_cluster, pod) (moldau_compaction_uncleanable_partitions) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.pod }} cannot be compacted"
          description: "Their logs grow. moldau_compaction_uncleanable names them; the broker's log says why."
          runbook: docs/alerts.md#moldauuncleanablepartitions
      - alert: MoldauSaturated
        expr: >-
          sum by (namespace, moldau_cluster, pod) (rate(moldau_reactor_turn_seconds_sum{component="broker"}[5m]))
          / sum by (namespace, moldau_cluster, pod) (moldau_reactors{component="broker"}) > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The event loops of {{ $labels.pod }} are {{ $value | humanizePercentage }} busy"
          description: "The broker does all it can. Give it more CPU, or the cluster more brokers."
          runbook: docs/alerts.md#moldausaturated
      - alert: MoldauProduceRefused
        expr: sum by (namespace, moldau_cluster, pod) (rate(moldau_produce_refused_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} refuses {{ $value | humanize }} batches a second"
          description: "Clients write to who does not lead, what is too large, or without enough replicas in sync."
          runbook: docs/alerts.md#moldauproducerefused
      - alert: MoldauCertificateEnding
        expr: >-
          min by (namespace, moldau_cluster, pod, certificate)
          (moldau_tls_certificate_expiry_timestamp_seconds - time()) / 86400 < 14
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Certificate {{ $labels.certificate }} of {{ $labels.pod }} has {{ $value | humanize }} days left"
          description: "After that nobody can connect."
          runbook: docs/alerts.md#moldaucertificateending
      - alert: MoldauFileDescriptors
        expr: >-
          max by (namespace, moldau_cluster, pod)
          (process_open_fds{moldau_cluster!=""} / process_max_fds{moldau_cluster!=""}) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: "Without a free one no connection is let in."
          runbook: docs/alerts.md#moldaufiledescriptors
      - alert: MoldauRestarting
        expr: changes(process_start_time_seconds{moldau_cluster!=""}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} started {{ $value }} times in 30 minutes"
          description: "Its previous log says why: kubectl logs --previous."
          runbook: docs/alerts.md#moldaurestarting
      - alert: MoldauScrapeFailing
        expr: up{moldau_cluster!=""} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} is there, but its metrics cannot be read"
          description: "Other alerts are blind for it."
          runbook: docs/alerts.md#moldauscrapefailing
  - name: moldau-groups
    rules:
      - alert: MoldauGroupFallsBehind
        expr: >-
          sum by (namespace, moldau_cluster, group, topic) (moldau_group_lag_records) > 10000
          and sum by (namespace, moldau_cluster, group, topic) (deriv(moldau_group_lag_records[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value | humanize }} records behind in {{ $labels.topic }}, and falls further"
          description: "It consumes less than is produced, or nothing."
          runbook: docs/alerts.md#moldaugroupfallsbehind
      - alert: MoldauCoordinatorLoading
        expr: >-
          sum by (namespace, moldau_cluster, pod) (moldau_group_shards_loading + moldau_txn_shards_loading) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} has been loading groups or transactions for 10 minutes"
          description: "Clients of these are told to try again. The broker's log says what it reads."
          runbook: docs/alerts.md#moldaucoordinatorloading
  - name: moldau-operator
    rules:
      - alert: MoldauOperatorDown
        expr: (sum(moldau_operator_leader) or vector(0)) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No operator of Moldau acts"
          description: "Clusters serve on; nothing that is applied is carried out."
          runbook: docs/alerts.md#moldauoperatordown
      - alert: MoldauReconcileFailing
        expr: sum by (namespace, kind) (increase(moldau_operator_reconcile_errors_total[10m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Reconciliations of {{ $labels.kind }} fail"
          description: "The operator's log names the resource and the error."
          runbook: docs/alerts.md#moldaureconcilefailing
      - alert: MoldauResourceNotReady
        expr: >-
          max by (kind, exported_namespace, name)
          (moldau_operator_resource_condition{condition="Ready"} == bool 0) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.exported_namespace }}/{{ $labels.name }} is not ready"
          description: "Its condition Ready says why: kubectl describe."
          runbook: docs/alerts.md#moldauresourcenotready
      - alert: MoldauResourceDegraded
        expr: max by (kind, exported_namespace, name) (moldau_operator_resource_condition{condition="Degraded"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.exported_namespace }}/{{ $labels.name }} is degraded"
          description: "Its condition Degraded says why: kubectl describe."
          runbook: docs/alerts.md#moldauresourcedegraded
      - alert: MoldauRenewalOverdue
        expr: min by (kind, exported_namespace, name, certificate) (moldau_operator_certificate_days_left) < 21
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.kind }} {{ $labels.exported_namespace }}/{{ $labels.name }} has {{ $value | humanize }} days left"
          description: "The operator cannot renew it: kubectl describe."
          runbook: docs/alerts.md#moldaurenewaloverdue
      - alert: MoldauUpgradeBlocked
        expr: max by (kind, exported_namespace, name) (moldau_operator_resource_condition{condition="UpgradeBlocked"}) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A roll of {{ $labels.exported_namespace }}/{{ $labels.name }} waits"
          description: "Its condition UpgradeBlocked says for what: kubectl describe."
          runbook: docs/alerts.md#moldauupgradeblocked
      - alert: MoldauOperatorQueueStuck
        expr: min_over_time(sum by (namespace) (moldau_operator_queue_depth)[15m:1m]) > 100
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} resources have waited for the operator for 15 minutes"
          description: "The API server or a cluster answers slowly, or the operator has too little CPU."
          runbook: docs/alerts.md#moldauoperatorqueuestuck
