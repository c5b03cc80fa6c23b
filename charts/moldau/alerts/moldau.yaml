# Moldau's alert rules for Prometheus. docs/operations/alerts.md says what each one means and what to do. The chart ships
# this file as a PrometheusRule, with metrics.prometheusRule.runbookBaseUrl in front of each runbook URL. The labels
# namespace, moldau_cluster, component and pod come from the scrape (charts/moldau/templates/monitors.yaml).
groups:
  - name: moldau-cluster
    rules:
      - alert: MoldauOfflinePartitions
        expr: max by (namespace, moldau_cluster) (moldau_cluster_partitions_ailing{state="offline"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.moldau_cluster }} are offline"
          description: "These partitions have no leader, so clients can neither read nor write them. Start the brokers that `moldau cluster health` names."
          runbook: docs/operations/alerts.md#moldauofflinepartitions
          runbook_url: docs/operations/alerts.md#moldauofflinepartitions
      - alert: MoldauPartitionsUnderMinIsr
        expr: max by (namespace, moldau_cluster) (moldau_cluster_partitions_ailing{state="under_min_isr"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.moldau_cluster }} reject writes with acks=all"
          description: "Fewer replicas are in sync than min.insync.replicas."
          runbook: docs/operations/alerts.md#moldaupartitionsunderminisr
          runbook_url: docs/operations/alerts.md#moldaupartitionsunderminisr
      - alert: MoldauUnderReplicatedPartitions
        expr: max by (namespace, moldau_cluster) (moldau_cluster_partitions_ailing{state="under_replicated"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.moldau_cluster }} are under-replicated"
          description: "Replicas have been out of sync for 10 minutes. A broker is down, or a follower cannot keep up."
          runbook: docs/operations/alerts.md#moldauunderreplicatedpartitions
          runbook_url: docs/operations/alerts.md#moldauunderreplicatedpartitions
      - alert: MoldauBrokerDown
        expr: >-
          count by (namespace, moldau_cluster, broker) (moldau_cluster_broker_up == 0)
          or on (namespace, moldau_cluster) max by (namespace, moldau_cluster) (moldau_cluster_brokers{state="fenced"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ if $labels.broker }}Broker {{ $labels.broker }} of {{ $labels.moldau_cluster }} is{{ else }}{{ $value }} brokers of {{ $labels.moldau_cluster }} are{{ end }} down"
          description: "The controller has fenced the broker because it sends no heartbeats."
          runbook: docs/operations/alerts.md#moldaubrokerdown
          runbook_url: docs/operations/alerts.md#moldaubrokerdown
      - alert: MoldauNoActiveController
        expr: >-
          (sum by (namespace, moldau_cluster) (moldau_controller_leading)
          or 0 * count by (namespace, moldau_cluster) (up{component="controller"})) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.moldau_cluster }} has no active controller"
          description: "A majority of the controllers is down or cannot reach each other. No partition leader can be elected and no topic can be created."
          runbook: docs/operations/alerts.md#moldaunoactivecontroller
          runbook_url: docs/operations/alerts.md#moldaunoactivecontroller
      - alert: MoldauControllerDown
        expr: >-
          max by (namespace, moldau_cluster) (moldau_controller_voters)
          - count by (namespace, moldau_cluster) (moldau_controller_voters) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} controllers of {{ $labels.moldau_cluster }} are down"
          description: "The quorum has more voters than Prometheus can scrape. Another failure may cost the quorum."
          runbook: docs/operations/alerts.md#moldaucontrollerdown
          runbook_url: docs/operations/alerts.md#moldaucontrollerdown
      - alert: MoldauControllerBehind
        expr: >-
          max by (namespace, moldau_cluster, pod) (moldau_controller_committed_offset)
          < on (namespace, moldau_cluster) group_left ()
          max by (namespace, moldau_cluster) (moldau_controller_committed_offset offset 5m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Controller {{ $labels.pod }} of {{ $labels.moldau_cluster }} is more than five minutes behind"
          description: "The controller does not keep up with the metadata log, so it cannot take over from another."
          runbook: docs/operations/alerts.md#moldaucontrollerbehind
          runbook_url: docs/operations/alerts.md#moldaucontrollerbehind
      - alert: MoldauUncleanElection
        expr: sum by (namespace, moldau_cluster) (increase(moldau_controller_unclean_elections_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.moldau_cluster }} elected a partition leader that may lack acknowledged records"
          description: "An administrator requested an unclean election, or unclean.leader.election.enable is true."
          runbook: docs/operations/alerts.md#moldauuncleanelection
          runbook_url: docs/operations/alerts.md#moldauuncleanelection
      - alert: MoldauMetadataLogFailed
        expr: max by (namespace, moldau_cluster, pod) (moldau_controller_failed) > 0
        labels: {severity: critical}
        annotations:
          summary: "The metadata log of controller {{ $labels.pod }} is offline"
          description: "A write or sync failed. Check the disk, then restart the controller."
          runbook: docs/operations/alerts.md#moldaumetadatalogfailed
          runbook_url: docs/operations/alerts.md#moldaumetadatalogfailed
      - alert: MoldauMetadataNearlyFull
        expr: >-
          max by (namespace, moldau_cluster, kind)
          (moldau_cluster_metadata_bytes / moldau_cluster_metadata_limit_bytes) >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The metadata of kind {{ $labels.kind }} in {{ $labels.moldau_cluster }} is {{ $value | humanizePercentage }} full"
          description: "At the limit, requests that add to this kind are refused."
          runbook: docs/operations/alerts.md#moldaumetadatanearlyfull
          runbook_url: docs/operations/alerts.md#moldaumetadatanearlyfull
  - name: moldau-brokers
    rules:
      - alert: MoldauReplicasDiverged
        expr: max by (namespace, moldau_cluster, pod) (moldau_diverged_replicas) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} replicas on {{ $labels.pod }} hold committed records that their leader lacks"
          description: "The leader has lost records. Do not delete these replicas before you have chosen which records to keep."
          runbook: docs/operations/alerts.md#moldaureplicasdiverged
          runbook_url: docs/operations/alerts.md#moldaureplicasdiverged
      - alert: MoldauLogDirectoryFailed
        expr: max by (namespace, moldau_cluster, pod) (moldau_log_directory_failed) > 0
        labels: {severity: critical}
        annotations:
          summary: "A log directory of broker {{ $labels.pod }} is offline"
          description: "A write or sync failed. Check the disk, then restart the broker."
          runbook: docs/operations/alerts.md#moldaulogdirectoryfailed
          runbook_url: docs/operations/alerts.md#moldaulogdirectoryfailed
      - alert: MoldauLogDirectoryFull
        expr: max by (namespace, moldau_cluster, pod) (moldau_log_directory_full) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A log directory of broker {{ $labels.pod }} is full"
          description: "The broker cannot write to it. Expand the volume or lower the retention."
          runbook: docs/operations/alerts.md#moldaulogdirectoryfull
          runbook_url: docs/operations/alerts.md#moldaulogdirectoryfull
      - alert: MoldauDiskFilling
        expr: >-
          min by (namespace, moldau_cluster, pod)
          (moldau_log_directory_free_bytes / (moldau_log_directory_size_bytes > 0)) < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the disk of {{ $labels.pod }} is free"
          description: "A full disk rejects writes. Expand the volume or lower the retention."
          runbook: docs/operations/alerts.md#moldaudiskfilling
          runbook_url: docs/operations/alerts.md#moldaudiskfilling
      - alert: MoldauDiskNearlyFull
        expr: >-
          min by (namespace, moldau_cluster, pod)
          (moldau_log_directory_free_bytes / (moldau_log_directory_size_bytes > 0)) < 0.05
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the disk of {{ $labels.pod }} is free"
          description: "The broker is about to reject writes. Expand the volume or lower the retention."
          runbook: docs/operations/alerts.md#moldaudisknearlyfull
          runbook_url: docs/operations/alerts.md#moldaudisknearlyfull
      - alert: MoldauSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (namespace, moldau_cluster, pod, le)
          (rate(moldau_flush_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs to the disk of {{ $labels.pod }} take {{ $value | humanizeDuration }}"
          description: "This is the 99th percentile. With moldau.durability=fsync, every write with acks=all waits for a sync."
          runbook: docs/operations/alerts.md#moldauslowdisk
          runbook_url: docs/operations/alerts.md#moldauslowdisk
      - alert: MoldauUncleanablePartitions
        expr: max by (namespace, moldau_cluster, pod) (moldau_compaction_uncleanable_partitions) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.pod }} cannot be compacted"
          description: "Their logs keep growing. moldau_compaction_uncleanable names them, and the broker's log says why."
          runbook: docs/operations/alerts.md#moldauuncleanablepartitions
          runbook_url: docs/operations/alerts.md#moldauuncleanablepartitions
      - alert: MoldauCompactionWaitsForReplica
        expr: max by (namespace, moldau_cluster, pod) (moldau_compaction_held_bytes) > 100 * 1024 * 1024
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} keeps {{ $value | humanize1024 }}B of tombstones for replicas that are out of sync"
          description: "Its compacted logs grow until those replicas have caught up. moldau cluster health names them."
          runbook: docs/operations/alerts.md#moldaucompactionwaitsforreplica
          runbook_url: docs/operations/alerts.md#moldaucompactionwaitsforreplica
      - alert: MoldauSaturated
        expr: >-
          sum by (namespace, moldau_cluster, pod) (rate(moldau_reactor_turn_seconds_sum{component="broker"}[5m]))
          / sum by (namespace, moldau_cluster, pod) (moldau_reactors{component="broker"}) > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The event loops of {{ $labels.pod }} are {{ $value | humanizePercentage }} busy"
          description: "The broker is saturated. Give it more CPU, or add brokers."
          runbook: docs/operations/alerts.md#moldausaturated
          runbook_url: docs/operations/alerts.md#moldausaturated
      - alert: MoldauProduceRefused
        expr: sum by (namespace, moldau_cluster, pod) (rate(moldau_produce_refused_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} rejects {{ $value | humanize }} record batches per second"
          description: "Producers get errors, for example because a record is too large or too few replicas are in sync."
          runbook: docs/operations/alerts.md#moldauproducerefused
          runbook_url: docs/operations/alerts.md#moldauproducerefused
      - alert: MoldauCertificateEnding
        expr: >-
          min by (namespace, moldau_cluster, pod, certificate)
          (moldau_tls_certificate_expiry_timestamp_seconds - time()) / 86400 < 14
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Certificate {{ $labels.certificate }} of {{ $labels.pod }} expires in {{ $value | humanize }} days"
          description: "TLS connections fail once it has expired."
          runbook: docs/operations/alerts.md#moldaucertificateending
          runbook_url: docs/operations/alerts.md#moldaucertificateending
      - alert: MoldauFileDescriptors
        expr: >-
          max by (namespace, moldau_cluster, pod)
          (process_open_fds{moldau_cluster!=""} / process_max_fds{moldau_cluster!=""}) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: "The node cannot accept connections when none is free."
          runbook: docs/operations/alerts.md#moldaufiledescriptors
          runbook_url: docs/operations/alerts.md#moldaufiledescriptors
      - alert: MoldauRestarting
        expr: changes(process_start_time_seconds{moldau_cluster!=""}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} restarted {{ $value }} times in 30 minutes"
          description: "Run `kubectl logs --previous` to see why."
          runbook: docs/operations/alerts.md#moldaurestarting
          runbook_url: docs/operations/alerts.md#moldaurestarting
      - alert: MoldauScrapeFailing
        expr: up{moldau_cluster!=""} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.pod }}"
          description: "Alerts that depend on this node's metrics cannot fire."
          runbook: docs/operations/alerts.md#moldauscrapefailing
          runbook_url: docs/operations/alerts.md#moldauscrapefailing
  - name: moldau-groups
    rules:
      # Unknown lag is NaN. ">= 0" leaves it out, so that the known part can still fire.
      - alert: MoldauGroupFallsBehind
        expr: >-
          sum by (namespace, moldau_cluster, group, topic) (moldau_group_lag_records >= 0) > 10000
          and sum by (namespace, moldau_cluster, group, topic) (deriv((moldau_group_lag_records >= 0)[15m:])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} lags by at least {{ $value | humanize }} records in {{ $labels.topic }}"
          description: "The lag is growing: the group consumes more slowly than producers write, or not at all."
          runbook: docs/operations/alerts.md#moldaugroupfallsbehind
          runbook_url: docs/operations/alerts.md#moldaugroupfallsbehind
      - alert: MoldauGroupLagUnknown
        expr: sum by (namespace, moldau_cluster) (moldau_groups_without_lag) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The lag of {{ $value }} groups of {{ $labels.moldau_cluster }} is unknown"
          description: "A partition is offline, its leader does not answer the group's coordinator, or there are too many offsets to report."
          runbook: docs/operations/alerts.md#moldaugrouplagunknown
          runbook_url: docs/operations/alerts.md#moldaugrouplagunknown
      - alert: MoldauCoordinatorLoading
        expr: >-
          sum by (namespace, moldau_cluster, pod) (moldau_group_shards_loading + moldau_txn_shards_loading) > 0
          or sum by (namespace, moldau_cluster, pod) (moldau_share_coordinator_partitions_loading) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} has been loading groups, transactions or share state for 10 minutes"
          description: "Their clients get COORDINATOR_LOAD_IN_PROGRESS and retry. Check the broker's log."
          runbook: docs/operations/alerts.md#moldaucoordinatorloading
          runbook_url: docs/operations/alerts.md#moldaucoordinatorloading
      - alert: MoldauCoordinatorFull
        expr: sum by (namespace, moldau_cluster, pod) (increase(moldau_coordinator_limit_refusals_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} refuses new groups or transactional IDs"
          description: "A coordinator's partition has reached moldau.coordinator.partition.max.bytes. The broker's log names it."
          runbook: docs/operations/alerts.md#moldaucoordinatorfull
          runbook_url: docs/operations/alerts.md#moldaucoordinatorfull
      - alert: MoldauQueueRecordsOld
        expr: max by (namespace, moldau_cluster, group, topic) (moldau_share_oldest_record_age_seconds > 3600)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The oldest record of group {{ $labels.group }} in {{ $labels.topic }} is {{ $value | humanizeDuration }} old"
          description: "The workers are missing or too slow, or a record is held or delayed. Run `moldau group describe` with --in-flight."
          runbook: docs/operations/alerts.md#moldauqueuerecordsold
          runbook_url: docs/operations/alerts.md#moldauqueuerecordsold
      - alert: MoldauQueueStalled
        expr: sum by (namespace, moldau_cluster, group, topic) (moldau_share_windows_full) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} has too many unfinished records in {{ $value }} partitions of {{ $labels.topic }}"
          description: "These partitions deliver a new record only when another is finished. `moldau group describe` shows the cause."
          runbook: docs/operations/alerts.md#moldauqueuestalled
          runbook_url: docs/operations/alerts.md#moldauqueuestalled
      - alert: MoldauQueueRecordsDropped
        expr: >-
          sum by (namespace, moldau_cluster, group, topic, cause) (
            (moldau_share_records_dropped_total > 0 unless moldau_share_records_dropped_total offset 10m)
            or increase(moldau_share_records_dropped_total[10m]) > 0)
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} has given up records of {{ $labels.topic }} ({{ $labels.cause }})"
          description: "No worker has finished them. If the group has dead letters for them, `moldau group redrive` sends them again."
          runbook: docs/operations/alerts.md#moldauqueuerecordsdropped
          runbook_url: docs/operations/alerts.md#moldauqueuerecordsdropped
      - alert: MoldauDeadLettersBlocked
        expr: sum by (namespace, moldau_cluster, group, topic) (moldau_share_dead_letters_blocked) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} cannot write {{ $value }} dead letters of {{ $labels.topic }}"
          description: "The records are kept, and their partitions stop delivering once the window is full. `moldau group describe` shows the cause."
          runbook: docs/operations/alerts.md#moldaudeadlettersblocked
          runbook_url: docs/operations/alerts.md#moldaudeadlettersblocked
      - alert: MoldauDeadLettersUnchecked
        expr: max by (namespace, moldau_cluster, group) (moldau_share_dead_letters_unchecked) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No ACLs apply to the dead letters of group {{ $labels.group }}"
          description: "Its configs do not say who chose the dead-letter topic. Review them, and set moldau.share.dead.letter.principal."
          runbook: docs/operations/alerts.md#moldaudeadlettersunchecked
          runbook_url: docs/operations/alerts.md#moldaudeadlettersunchecked
      - alert: MoldauShareStateFailing
        expr: sum by (namespace, moldau_cluster, pod) (rate(moldau_share_write_failures_total[2m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.pod }} cannot store the state of share groups"
          description: "The affected queues deliver no records and confirm no acknowledgements. Check the topic __share_group_state."
          runbook: docs/operations/alerts.md#moldausharestatefailing
          runbook_url: docs/operations/alerts.md#moldausharestatefailing
      - alert: MoldauStreamsGroupNotReady
        expr: sum by (namespace, moldau_cluster) (moldau_groups_in_state{state="NotReady"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} Streams groups of {{ $labels.moldau_cluster }} run no tasks"
          description: "Their topics are missing or have the wrong partition counts. `moldau group list --state NotReady` names them."
          runbook: docs/operations/alerts.md#moldaustreamsgroupnotready
          runbook_url: docs/operations/alerts.md#moldaustreamsgroupnotready
  - name: moldau-gateway
    rules:
      - alert: MoldauGatewayDown
        expr: >-
          (sum by (namespace, moldau_cluster) (moldau_gateway_ready)
          or 0 * count by (namespace, moldau_cluster) (up{component="gateway"})) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The HTTP gateway of {{ $labels.moldau_cluster }} has no ready Pod"
          description: "Its callers get errors, and serializers cannot look up schemas that they have not cached."
          runbook: docs/operations/alerts.md#moldaugatewaydown
          runbook_url: docs/operations/alerts.md#moldaugatewaydown
      # Probes and scrapes have api="gateway". The "or" covers an API that has only ever failed.
      - alert: MoldauGatewayErrors
        expr: >-
          1 - (sum by (namespace, moldau_cluster, api) (rate(moldau_gateway_requests_total{api!="gateway",code!~"5.."}[5m]))
          or 0 * sum by (namespace, moldau_cluster, api) (moldau_gateway_requests_total{api!="gateway"}))
          / sum by (namespace, moldau_cluster, api) (rate(moldau_gateway_requests_total{api!="gateway"}[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the {{ $labels.api }} requests to the gateway of {{ $labels.moldau_cluster }} fail"
          description: "The gateway answers with a status of 500 or above, usually because brokers are unavailable or a limit is reached."
          runbook: docs/operations/alerts.md#moldaugatewayerrors
          runbook_url: docs/operations/alerts.md#moldaugatewayerrors
      - alert: MoldauLogOutputStalled
        expr: >-
          max by (namespace, moldau_cluster, pod) (moldau_output_waiting_bytes) > 1048576
          or sum by (namespace, moldau_cluster, pod) (rate(moldau_output_lost_lines_total[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The log of {{ $labels.pod }} is not being read"
          description: "Lines of the audit log wait or are lost. Once 8 MiB of changes wait, the node refuses administrative changes."
          runbook: docs/operations/alerts.md#moldaulogoutputstalled
          runbook_url: docs/operations/alerts.md#moldaulogoutputstalled
      - alert: MoldauSchemaLookupsFailing
        expr: sum by (namespace, moldau_cluster, pod) (rate(moldau_schema_failed_lookups_total[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} cannot look up schemas"
          description: "Topics with schema validation accept only the schema IDs that this broker knows already. Its log has the cause."
          runbook: docs/operations/alerts.md#moldauschemalookupsfailing
          runbook_url: docs/operations/alerts.md#moldauschemalookupsfailing
      - alert: MoldauSchemaTopicUnreadable
        expr: min by (namespace, moldau_cluster, pod) (moldau_gateway_schema_topic_readable) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} cannot read the topic of the schema registry"
          description: "It does not learn of new schemas, and registrations fail."
          runbook: docs/operations/alerts.md#moldauschematopicunreadable
          runbook_url: docs/operations/alerts.md#moldauschematopicunreadable
  - name: moldau-links
    rules:
      - alert: MoldauLinkLagging
        expr: >-
          max by (namespace, moldau_cluster, link) (moldau_link_lag_seconds) > 60
          unless on (namespace, moldau_cluster, link) (moldau_link_paused == 1)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The link {{ $labels.link }} of {{ $labels.moldau_cluster }} lags by {{ $value | humanizeDuration }}"
          description: "A failover would lose the records of that period."
          runbook: docs/operations/alerts.md#moldaulinklagging
          runbook_url: docs/operations/alerts.md#moldaulinklagging
      - alert: MoldauLinkPartitionsStopped
        expr: >-
          max by (namespace, moldau_cluster, link, problem) (moldau_link_partitions_with_problems{problem!="unavailable"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The link {{ $labels.link }} of {{ $labels.moldau_cluster }} has stopped {{ $value }} partitions: {{ $labels.problem }}"
          description: "They are not copied until a person acts. `moldau link status` says what to do."
          runbook: docs/operations/alerts.md#moldaulinkpartitionsstopped
          runbook_url: docs/operations/alerts.md#moldaulinkpartitionsstopped
      # Once all topics of a link are promoted, its source may be gone for good.
      - alert: MoldauLinkSourceUnreachable
        expr: >-
          (max by (namespace, moldau_cluster, link) (moldau_link_errors) > 0
          or max by (namespace, moldau_cluster, link) (moldau_link_partitions_with_problems{problem="unavailable"}) > 0)
          unless on (namespace, moldau_cluster, link) (moldau_link_paused == 1)
          unless on (namespace, moldau_cluster, link) (moldau_link_topics{state=~"promoted|failed_over"} > 0
          unless on (namespace, moldau_cluster, link) moldau_link_topics{state!~"promoted|failed_over"} > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The link {{ $labels.link }} of {{ $labels.moldau_cluster }} cannot reach its source"
          description: "The source or some of its partitions are unavailable, or the credentials do not work."
          runbook: docs/operations/alerts.md#moldaulinksourceunreachable
          runbook_url: docs/operations/alerts.md#moldaulinksourceunreachable
      # A group that is consuming is always a little behind, so this goes by the age of the offsets.
      - alert: MoldauLinkGroupsBehind
        expr: >-
          max by (namespace, moldau_cluster, link) (moldau_link_groups_age_seconds) > 300
          unless on (namespace, moldau_cluster, link) (moldau_link_paused == 1)
          unless on (namespace, moldau_cluster, link) (moldau_link_topics{state=~"promoted|failed_over"} > 0
          unless on (namespace, moldau_cluster, link) moldau_link_topics{state!~"promoted|failed_over"} > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The group offsets of the link {{ $labels.link }} of {{ $labels.moldau_cluster }} are {{ $value | humanizeDuration }} old"
          description: "After a failover, consumers would repeat the records of that period."
          runbook: docs/operations/alerts.md#moldaulinkgroupsbehind
          runbook_url: docs/operations/alerts.md#moldaulinkgroupsbehind
      - alert: MoldauLinkTopicsSkipped
        expr: >-
          max by (namespace, moldau_cluster, link) (moldau_link_topics_skipped) > 0
          unless on (namespace, moldau_cluster, link) (moldau_link_paused == 1)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The link {{ $labels.link }} of {{ $labels.moldau_cluster }} skips {{ $value }} topics"
          description: "They match its patterns but are not copied, so a failover would lack their records."
          runbook: docs/operations/alerts.md#moldaulinktopicsskipped
          runbook_url: docs/operations/alerts.md#moldaulinktopicsskipped
  - name: moldau-tiers
    rules:
      - alert: MoldauTierUploadsStalled
        expr: max by (namespace, moldau_cluster, pod) (moldau_tier_copy_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Uploads of {{ $labels.pod }} to the bucket are {{ $value | humanizeDuration }} behind"
          description: "Segments stay on the disks until they are copied. `moldau cluster health` names the cause."
          runbook: docs/operations/alerts.md#moldautieruploadsstalled
          runbook_url: docs/operations/alerts.md#moldautieruploadsstalled
      # A follower's disk fills too, so the delay of any leader in the cluster counts.
      - alert: MoldauTierDiskWillFill
        expr: >-
          min by (namespace, moldau_cluster, pod) (moldau_log_directory_free_bytes)
          / (max by (namespace, moldau_cluster, pod) (deriv(moldau_tier_uncopied_bytes[10m])) > 0) < 7200
          and on (namespace, moldau_cluster) max by (namespace, moldau_cluster) (moldau_tier_copy_lag_seconds) > 120
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.pod }} is full in {{ $value | humanizeDuration }} unless uploads resume"
          description: "The broker then refuses writes or drops records. Repair the access to the bucket, or expand the volume."
          runbook: docs/operations/alerts.md#moldautierdiskwillfill
          runbook_url: docs/operations/alerts.md#moldautierdiskwillfill
      - alert: MoldauTierRecordsDropped
        expr: sum by (namespace, moldau_cluster, pod) (increase(moldau_tier_dropped_records_total[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.pod }} has dropped records that were not in the bucket"
          description: "Its disk was full, and the topic has moldau.remote.when.full=drop-oldest. The broker's log names the offsets."
          runbook: docs/operations/alerts.md#moldautierrecordsdropped
          runbook_url: docs/operations/alerts.md#moldautierrecordsdropped
      - alert: MoldauTierReadsFailing
        expr: sum by (namespace, moldau_cluster, pod) (rate(moldau_tier_read_errors_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} fails to read from the bucket"
          description: "Consumers of older records do not advance. The broker's log names the object and the cause."
          runbook: docs/operations/alerts.md#moldautierreadsfailing
          runbook_url: docs/operations/alerts.md#moldautierreadsfailing
      - alert: MoldauTierUnknownTopics
        expr: max by (namespace, moldau_cluster) (moldau_tier_unknown_topics) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The bucket has {{ $value }} topics that {{ $labels.moldau_cluster }} does not know"
          description: "Their objects stay until somebody acknowledges the loss."
          runbook: docs/operations/alerts.md#moldautierunknowntopics
          runbook_url: docs/operations/alerts.md#moldautierunknowntopics
      - alert: MoldauBucketNotOwned
        expr: count by (namespace, moldau_cluster) (moldau_s3_owner == 0) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} brokers of {{ $labels.moldau_cluster }} may not write to the bucket"
          description: "The bucket is unreachable, or another cluster owns the prefix. Nothing is uploaded or backed up."
          runbook: docs/operations/alerts.md#moldaubucketnotowned
          runbook_url: docs/operations/alerts.md#moldaubucketnotowned
      - alert: MoldauBucketPermissionMissing
        expr: count by (namespace, moldau_cluster, operation) (moldau_s3_permission_missing == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Brokers of {{ $labels.moldau_cluster }} may not {{ $labels.operation }} objects in their bucket"
          description: "Without reading or writing, the disks fill. Without deleting, expired records stay in the bucket."
          runbook: docs/operations/alerts.md#moldaubucketpermissionmissing
          runbook_url: docs/operations/alerts.md#moldaubucketpermissionmissing
      - alert: MoldauBucketReplicationBypassed
        expr: >-
          sum by (namespace, moldau_cluster, pod, route)
          (rate(moldau_bucket_replication_bytes_total{route=~"upload_failed|download_failed|low_rate"}[5m]))
          / ignoring (route) group_left sum by (namespace, moldau_cluster, pod)
          (rate(moldau_bucket_replication_bytes_total{route=~"bucket|upload_failed|download_failed|low_rate"}[5m])) > 1 / 6
          and ignoring (route) sum by (namespace, moldau_cluster, pod)
          (rate(moldau_bucket_replication_bytes_total{route=~"upload_failed|download_failed|low_rate"}[5m]))
          / sum by (namespace, moldau_cluster, pod)
          (rate(moldau_bucket_replication_bytes_total{route=~"bucket|upload_failed|download_failed|low_rate"}[5m])) > 1 / 2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} replicates {{ $value | humanizePercentage }} directly instead of through the bucket: {{ $labels.route }}"
          description: "Records are safe, but they cross zones directly. If uploads or downloads fail, the brokers' logs name the cause."
          runbook: docs/operations/alerts.md#moldaubucketreplicationbypassed
          runbook_url: docs/operations/alerts.md#moldaubucketreplicationbypassed
      - alert: MoldauRecordsLost
        expr: max by (namespace, moldau_cluster, kind) (moldau_unacknowledged_losses) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.moldau_cluster }} has {{ $value }} unacknowledged losses of the kind {{ $labels.kind }}"
          description: "Records are missing or were given up. `moldau loss list` names them."
          runbook: docs/operations/alerts.md#moldaurecordslost
          runbook_url: docs/operations/alerts.md#moldaurecordslost
      - alert: MoldauBackupStale
        expr: max by (namespace, moldau_cluster) (moldau_backup_age_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backup of {{ $labels.moldau_cluster }} is {{ $value | humanizeDuration }} old"
          description: "A restore would lack the changes of topics, users, ACLs and group offsets in that period."
          runbook: docs/operations/alerts.md#moldaubackupstale
          runbook_url: docs/operations/alerts.md#moldaubackupstale
  - name: moldau-operator
    rules:
      - alert: MoldauOperatorDown
        expr: (sum(moldau_operator_leader) or vector(0)) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No Moldau operator is active"
          description: "Clusters keep serving, but resources are not reconciled and deleted Pods are not replaced."
          runbook: docs/operations/alerts.md#moldauoperatordown
          runbook_url: docs/operations/alerts.md#moldauoperatordown
      - alert: MoldauReconcileFailing
        expr: sum by (namespace, kind) (increase(moldau_operator_reconcile_errors_total[10m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Reconciles of {{ $labels.kind }} resources fail"
          description: "The operator's log names the resource and the error."
          runbook: docs/operations/alerts.md#moldaureconcilefailing
          runbook_url: docs/operations/alerts.md#moldaureconcilefailing
      - alert: MoldauResourceNotReady
        expr: >-
          max by (kind, exported_namespace, name)
          (moldau_operator_resource_condition{condition="Ready"} == bool 0) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.exported_namespace }}/{{ $labels.name }} is not ready"
          description: "Run `kubectl describe` and read the Ready condition."
          runbook: docs/operations/alerts.md#moldauresourcenotready
          runbook_url: docs/operations/alerts.md#moldauresourcenotready
      - alert: MoldauResourceDegraded
        expr: max by (kind, exported_namespace, name) (moldau_operator_resource_condition{condition="Degraded"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.exported_namespace }}/{{ $labels.name }} is degraded"
          description: "Run `kubectl describe` and read the Degraded condition."
          runbook: docs/operations/alerts.md#moldauresourcedegraded
          runbook_url: docs/operations/alerts.md#moldauresourcedegraded
      - alert: MoldauConnectorFailed
        expr: >-
          max by (exported_namespace, connect, name)
          (max_over_time(moldau_operator_connector_tasks{state="failed"}[5m]) > 0
          or max_over_time(moldau_operator_connector_state{state="failed"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Connector {{ $labels.exported_namespace }}/{{ $labels.name }} or one of its tasks keeps failing"
          description: "Its records are not being copied. Run `kubectl describe connector` to see the cause."
          runbook: docs/operations/alerts.md#moldauconnectorfailed
          runbook_url: docs/operations/alerts.md#moldauconnectorfailed
      - alert: MoldauRenewalOverdue
        expr: min by (kind, exported_namespace, name, certificate) (moldau_operator_certificate_days_left) < 21
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.kind }} {{ $labels.exported_namespace }}/{{ $labels.name }} expires in {{ $value | humanize }} days"
          description: "The operator has not renewed it. Run `kubectl describe` to see why."
          runbook: docs/operations/alerts.md#moldaurenewaloverdue
          runbook_url: docs/operations/alerts.md#moldaurenewaloverdue
      - alert: MoldauUpgradeBlocked
        expr: max by (kind, exported_namespace, name) (moldau_operator_resource_condition{condition="UpgradeBlocked"}) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The rolling update of {{ $labels.exported_namespace }}/{{ $labels.name }} is blocked"
          description: "Run `kubectl describe` and read the UpgradeBlocked condition."
          runbook: docs/operations/alerts.md#moldauupgradeblocked
          runbook_url: docs/operations/alerts.md#moldauupgradeblocked
      - alert: MoldauOperatorQueueStuck
        expr: min_over_time(sum by (namespace) (moldau_operator_queue_depth)[15m:1m]) > 100
        labels: {severity: warning}
        annotations:
          summary: "The operator's work queue has held at least {{ $value }} resources for 15 minutes"
          description: "The API server or a cluster answers slowly, or the operator has too little CPU."
          runbook: docs/operations/alerts.md#moldauoperatorqueuestuck
          runbook_url: docs/operations/alerts.md#moldauoperatorqueuestuck
