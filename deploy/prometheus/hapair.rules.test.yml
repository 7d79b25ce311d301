# What hapair.rules.yml tells and when: promtool test rules deploy/prometheus/hapair.rules.test.yml
rule_files: [hapair.rules.yml]
evaluation_interval: 1m

tests:
  - name: 'A healthy pair fires nothing.'
    interval: 1m
    input_series:
      - {series: 'hapair_fence_device_healthy{pair="tank", node="alpha", device="power"}', values: '1x90'}
      - {series: 'hapair_takeover_possible{pair="tank", node="alpha", taker="beta"}', values: '1x90'}
      - {series: 'hapair_up{instance="alpha:9100"}', values: '1x90'}
      - {series: 'hapair_partner_verdict{pair="tank", node="alpha", instance="alpha:9100", verdict="alive"}', values: '1x90'}
      - {series: 'hapair_fences_total{pair="tank", node="alpha", instance="alpha:9100", device="ipmi", result="failed"}', values: '0x90'}
      - {series: 'hapair_refusals_total{pair="tank", node="alpha", instance="alpha:9100", reason="fence-limit"}', values: '0x90'}
      - {series: 'hapair_operator_needed{pair="tank", node="alpha", instance="alpha:9100"}', values: '0x90'}
      - {series: 'hapair_node_strain{pair="tank", node="alpha", instance="alpha:9100", cause="none"}', values: '1x90'}
      - {series: 'hapair_node_strain{pair="tank", node="alpha", instance="alpha:9100", cause="io"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a", state="serving"}', values: '1x90'}
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a", state="failed"}', values: '0x90'}
      - {series: 'hapair_pool_away_from_home{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-b", state="serving"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-b", state="failed"}', values: '0x90'}
      - {series: 'hapair_pool_away_from_home{pair="tank", node="alpha", instance="alpha:9100", pool="pool-b"}', values: '0x90'}
      - {series: 'hapair_up{instance="beta:9100"}', values: '1x90'}
      - {series: 'hapair_partner_verdict{pair="tank", node="beta", instance="beta:9100", verdict="alive"}', values: '1x90'}
      - {series: 'hapair_fences_total{pair="tank", node="beta", instance="beta:9100", device="ipmi", result="failed"}', values: '0x90'}
      - {series: 'hapair_refusals_total{pair="tank", node="beta", instance="beta:9100", reason="fence-limit"}', values: '0x90'}
      - {series: 'hapair_operator_needed{pair="tank", node="beta", instance="beta:9100"}', values: '0x90'}
      - {series: 'hapair_node_strain{pair="tank", node="beta", instance="beta:9100", cause="none"}', values: '1x90'}
      - {series: 'hapair_node_strain{pair="tank", node="beta", instance="beta:9100", cause="io"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="beta", instance="beta:9100", pool="pool-a", state="serving"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="beta", instance="beta:9100", pool="pool-a", state="failed"}', values: '0x90'}
      - {series: 'hapair_pool_away_from_home{pair="tank", node="beta", instance="beta:9100", pool="pool-a"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="beta", instance="beta:9100", pool="pool-b", state="serving"}', values: '1x90'}
      - {series: 'hapair_pool_state{pair="tank", node="beta", instance="beta:9100", pool="pool-b", state="failed"}', values: '0x90'}
      - {series: 'hapair_pool_away_from_home{pair="tank", node="beta", instance="beta:9100", pool="pool-b"}', values: '0x90'}
    alert_rule_test:
      - {alertname: HapairAgentDown, eval_time: 90m}
      - {alertname: HapairMetricsStale, eval_time: 90m}
      - {alertname: HapairCcmDown, eval_time: 90m}
      - {alertname: HapairPoolNotServed, eval_time: 90m}
      - {alertname: HapairPoolFailed, eval_time: 90m}
      - {alertname: HapairFailover, eval_time: 90m}
      - {alertname: HapairPoolAwayFromHome, eval_time: 90m}
      - {alertname: HapairPartnerNotProtected, eval_time: 90m}
      - {alertname: HapairCannotFailOver, eval_time: 90m}
      - {alertname: HapairHoldForgotten, eval_time: 90m}
      - {alertname: HapairPoolRecovering, eval_time: 90m}
      - {alertname: HapairRailLost, eval_time: 90m}
      - {alertname: HapairRailOneWay, eval_time: 90m}
      - {alertname: HapairNetworkLost, eval_time: 90m}
      - {alertname: HapairMailboxDiskLost, eval_time: 90m}
      - {alertname: HapairNoLeases, eval_time: 90m}
      - {alertname: HapairFenceDeviceUnhealthy, eval_time: 90m}
      - {alertname: HapairFenceFailing, eval_time: 90m}
      - {alertname: HapairFencingStopped, eval_time: 90m}
      - {alertname: HapairWatchdogUnprotected, eval_time: 90m}
      - {alertname: HapairMaintenanceForgotten, eval_time: 90m}
      - {alertname: HapairNodeStraining, eval_time: 90m}
      - {alertname: HapairConfigurationDiffers, eval_time: 90m}
      - {alertname: HapairOperatorNeeded, eval_time: 90m}
      - {alertname: HapairCriticalFinding, eval_time: 90m}
      - {alertname: HapairFinding, eval_time: 90m}

  - name: 'hapaird does not answer, and what writes its metrics says so.'
    interval: 1m
    input_series:
      - {series: 'hapair_up{instance="alpha:9100"}', values: '0x10'}
    alert_rule_test:
      - {alertname: HapairAgentDown, eval_time: 0m}
      - alertname: HapairAgentDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "alpha:9100"}
            exp_annotations:
              summary: >-
                hapaird is not responding on alpha:9100
              description: >-
                Its pools keep running unmonitored, and the partner fences the node after takeover.agent_silent_ms. Run systemctl status
                hapaird there, and on the partner: hapair status

  - name: 'Nobody writes the metrics any more.'
    interval: 1m
    input_series:
      - {series: 'node_textfile_mtime_seconds{instance="alpha:9100", file="/var/lib/prometheus/node-exporter/hapair.prom"}', values: '0x20'}
    alert_rule_test:
      - {alertname: HapairMetricsStale, eval_time: 5m}
      - alertname: HapairMetricsStale
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "alpha:9100", file: "/var/lib/prometheus/node-exporter/hapair.prom"}
            exp_annotations:
              summary: >-
                hapair's metrics on alpha:9100 are 10m 0s old
              description: >-
                The metrics are no longer updated, so a failure would go unnoticed. Check systemctl list-timers there, and run: hapair
                metrics

  - name: 'Neither node serves a pool; while one does, all is well.'
    interval: 1m
    input_series:
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a", state="serving"}', values: '0x10'}
      - {series: 'hapair_pool_state{pair="tank", node="beta", instance="beta:9100", pool="pool-a", state="serving"}', values: '1 1 0x10'}
    alert_rule_test:
      - {alertname: HapairPoolNotServed, eval_time: 1m}
      - alertname: HapairPoolNotServed
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, pool: pool-a}
            exp_annotations:
              summary: >-
                no node serves pool-a of tank
              description: >-
                No responding hapaird of tank reports serving pool-a. It may still be running on a node whose hapaird is down. Run on both
                nodes: hapair status; hapair why

  - name: 'A pool was taken over from a partner that was down: told for a quarter of an hour, also after a restart of hapaird.'
    interval: 1m
    input_series:
      - {series: 'hapair_pool_last_failover_timestamp_seconds{pair="tank", node="alpha", instance="alpha:9100", pool="pool-b"}', values: '_ _ _ _ _ 300x30'}
    alert_rule_test:
      - {alertname: HapairFailover, eval_time: 20m}
      - alertname: HapairFailover
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", pool: pool-b}
            exp_annotations:
              summary: >-
                alpha took over pool-b
              description: >-
                alpha took over pool-b from its failed partner 5m 0s ago. For the evidence and timing, run there: hapair why

  - name: 'It has not gone home for an hour.'
    interval: 1m
    input_series:
      - {series: 'hapair_pool_away_from_home{pair="tank", node="alpha", instance="alpha:9100", pool="pool-b"}', values: '1x90'}
    alert_rule_test:
      - {alertname: HapairPoolAwayFromHome, eval_time: 59m}
      - alertname: HapairPoolAwayFromHome
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", pool: pool-b}
            exp_annotations:
              summary: >-
                pool-b is served by alpha, not by its home node
              description: >-
                The pool has not been given back for an hour. Its home node is unhealthy, a veto blocks the move, or automatic giveback is
                off. Run: hapair status. To move it, run: hapair giveback pool-b

  - name: 'A fence device fails: the first time is told, for nothing had happened before.'
    interval: 1m
    input_series:
      - {series: 'hapair_fences_total{pair="tank", node="alpha", instance="alpha:9100", device="ipmi", result="failed"}', values: '0 0 0 1x30'}
      - {series: 'hapair_fences_total{pair="tank", node="alpha", instance="alpha:9100", device="ipmi", result="unknown"}', values: '0x30'}
      - {series: 'hapair_fences_total{pair="tank", node="alpha", instance="alpha:9100", device="ipmi", result="confirmed"}', values: '0x30'}
    alert_rule_test:
      - {alertname: HapairFenceFailing, eval_time: 2m}
      - alertname: HapairFenceFailing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, node: alpha, instance: "alpha:9100", device: ipmi}
            exp_annotations:
              summary: >-
                fence device ipmi of alpha did not confirm a fence
              description: >-
                alpha tried to fence its partner, and ipmi failed or gave no result. Pools that wait for it are not served. Run: hapair why.
                If you know that the partner is powered off, run: hapair confirm-down PARTNER

  - name: 'It fences no more by itself.'
    interval: 1m
    input_series:
      - {series: 'hapair_refusals_total{pair="tank", node="alpha", instance="alpha:9100", reason="fence-limit"}', values: '0 0 0 1x90'}
    alert_rule_test:
      - {alertname: HapairFencingStopped, eval_time: 2m}
      - alertname: HapairFencingStopped
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, node: alpha, instance: "alpha:9100", reason: fence-limit}
            exp_annotations:
              summary: >-
                automatic fencing is suspended on alpha
              description: >-
                fencing.limit was reached, so the partner's pools are not taken over. Find out why the partner keeps failing: hapair why;
                hapair rails. Then run there: hapair takeover

  - name: 'Maintenance without an end, for more than four hours.'
    interval: 1m
    input_series:
      - {series: 'hapair_inhibition_start_time_seconds{pair="tank", node="alpha", instance="alpha:9100", what="maintenance"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HapairMaintenanceForgotten, eval_time: 239m}
      - alertname: HapairMaintenanceForgotten
        eval_time: 250m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", what: maintenance}
            exp_annotations:
              summary: >-
                alpha has had maintenance on for 4h 10m 0s
              description: >-
                This setting has no time limit and blocks automatic moves. To see who set it and why, run: hapair status. To end it, run:
                hapair maintenance off

  - name: 'With an end it ends by itself.'
    interval: 1m
    input_series:
      - {series: 'hapair_inhibition_start_time_seconds{pair="tank", node="alpha", instance="alpha:9100", what="takeover"}', values: '0x300'}
      - {series: 'hapair_inhibition_left_seconds{pair="tank", node="alpha", instance="alpha:9100", what="takeover"}', values: '60x300'}
    alert_rule_test:
      - {alertname: HapairMaintenanceForgotten, eval_time: 250m}

  - name: 'The node waits for its disks most of the time.'
    interval: 1m
    input_series:
      - {series: 'hapair_node_strain{pair="tank", node="alpha", instance="alpha:9100", cause="io"}', values: '0x5 1x20'}
    alert_rule_test:
      - {alertname: HapairNodeStraining, eval_time: 6m}
      - alertname: HapairNodeStraining
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", cause: io}
            exp_annotations:
              summary: >-
                alpha is overloaded (io)
              description: >-
                For most of the last ten minutes it was suspended or short of CPU, memory or disk bandwidth. Its heartbeat timeouts are
                extended, so it detects failures later. Run: hapair status -v

  - name: 'Something waits for an operator.'
    interval: 1m
    input_series:
      - {series: 'hapair_operator_needed{pair="tank", node="alpha", instance="alpha:9100"}', values: '1x20'}
    alert_rule_test:
      - {alertname: HapairOperatorNeeded, eval_time: 4m}
      - alertname: HapairOperatorNeeded
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100"}
            exp_annotations:
              summary: >-
                alpha needs an operator
              description: >-
                Something needs repair. For the cause and the next step, run there: hapair status

  - name: 'A fence device fails its status queries.'
    interval: 1m
    input_series:
      - {series: 'hapair_fence_device_healthy{pair="tank", node="alpha", device="power"}', values: '1 0 1 0x10'}
    alert_rule_test:
      - {alertname: HapairFenceDeviceUnhealthy, eval_time: 4m}
      - alertname: HapairFenceDeviceUnhealthy
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, node: alpha, device: power}
            exp_annotations:
              summary: fence device power of alpha needs repair
              description: 'A takeover that depends on this device would fail. Run on alpha: hapair fence test'

  - name: 'One node sees that beta could not take over.'
    interval: 1m
    input_series:
      - {series: 'hapair_takeover_possible{pair="tank", node="alpha", taker="beta"}', values: '1x10'}
      - {series: 'hapair_takeover_possible{pair="tank", node="beta", taker="beta"}', values: '0x10'}
    alert_rule_test:
      - {alertname: HapairCannotFailOver, eval_time: 4m}
      - alertname: HapairCannotFailOver
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, taker: beta}
            exp_annotations:
              summary: beta of tank could not take over
              description: 'If its partner failed now, a pool would stay unserved. For the reasons, run: hapair health'

  - name: 'A node in standby pages nobody, even while it reboots, but a forgotten standby is reported.'
    interval: 1m
    input_series:
      - {series: 'hapair_takeover_possible{pair="tank", node="alpha", taker="beta"}', values: '0x300'}
      - {series: 'hapair_takeover_held{pair="tank", node="alpha", taker="beta"}', values: '1x10 0x20 1x270'}
      - {series: 'hapair_partner_standby{pair="tank", node="alpha"}', values: '1x300'}
      - {series: 'hapair_partner_verdict{pair="tank", node="alpha", verdict="alive"}', values: '1x10 0x20 1x270'}
    alert_rule_test:
      - {alertname: HapairCannotFailOver, eval_time: 9m}
      - {alertname: HapairCannotFailOver, eval_time: 25m}
      - {alertname: HapairPartnerNotProtected, eval_time: 25m}
      - {alertname: HapairHoldForgotten, eval_time: 3h}
      - alertname: HapairHoldForgotten
        eval_time: 245m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank}
            exp_annotations:
              summary: a hold has restricted failover in tank for four hours
              description: 'To see who set it and how to end it, run: hapair status'

  - name: 'A pool that an operator stopped is no outage.'
    interval: 1m
    input_series:
      - {series: 'hapair_pool_state{pair="tank", node="alpha", pool="pool-a", state="serving"}', values: '0x10'}
      - {series: 'hapair_pool_stopped{pair="tank", node="alpha", pool="pool-a"}', values: '1x10'}
    alert_rule_test:
      - {alertname: HapairPoolNotServed, eval_time: 9m}

  - name: 'The finding ccmd-down raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="ccmd-down", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairCcmDown, eval_time: 0m}
      - alertname: HapairCcmDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, node: alpha}
            exp_annotations:
              summary: ccmd is not running on alpha
              description: >-
                It cannot observe its partner or take over, and is fenced after takeover.ccm_silent_ms. Run there: hapair health
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The finding resource-failed raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="resource-failed", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairPoolRecovering, eval_time: 0m}
      - alertname: HapairPoolRecovering
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, pool: pool-a}
            exp_annotations:
              summary: pool-a of tank has been recovering for a minute
              description: >-
                A resource is being restarted, and clients wait for it. Run: hapair health
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The finding stop-failed raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="stop-failed", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairPoolFailed, eval_time: 0m}
      - alertname: HapairPoolFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, of_node: beta, pool: pool-a}
            exp_annotations:
              summary: pool-a failed on beta
              description: >-
                A resource failed to start, stop or stay up. It is retried automatically. For the cause, run: hapair health
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The finding rail-down raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="rail-down", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairRailLost, eval_time: 0m}
      - alertname: HapairRailLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, subject: ib0}
            exp_annotations:
              summary: rail ib0 of alpha is down
              description: >-
                The partner is running, but cannot be reached over this rail. For the last error, run: hapair rails
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The finding rail-one-way raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="rail-one-way", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairRailOneWay, eval_time: 0m}
      - alertname: HapairRailOneWay
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, subject: ib0}
            exp_annotations:
              summary: the link ib0 of alpha works one way only
              description: >-
                The usual cause is a firewall. Run on both nodes: hapair rails
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The finding network-down raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="network-down", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairNetworkLost, eval_time: 0m}
      - alertname: HapairNetworkLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, subject: ib0}
            exp_annotations:
              summary: heartbeat network ib0 of alpha is down
              description: >-
                Without it, a failure of the rails looks like a node failure. Run: hapair rails
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The finding mailbox-silent raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="mailbox-silent", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairMailboxDiskLost, eval_time: 0m}
      - alertname: HapairMailboxDiskLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, subject: ib0}
            exp_annotations:
              summary: mailbox disk ib0 of alpha carries no heartbeats
              description: >-
                The disk does not respond, belongs to another pair, or is not shared. Run on both nodes: hapair mailbox check
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The finding mailbox-trouble raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="mailbox-trouble", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairNoLeases, eval_time: 4m}
      - alertname: HapairNoLeases
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, of_node: beta}
            exp_annotations:
              summary: beta may be unable to take over by a lease
              description: >-
                Mailbox disks or Corosync votes are missing, so a takeover may need fencing or an operator. Run: hapair health
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The finding watchdog-unarmed raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="watchdog-unarmed", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairWatchdogUnprotected, eval_time: 0m}
      - alertname: HapairWatchdogUnprotected
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, of_node: beta}
            exp_annotations:
              summary: beta is not protected by its watchdog
              description: >-
                A hang would not reset the node, and leases are unavailable. Run there: hapair status --verbose
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The finding configurations-differ raises its own alert.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="configurations-differ", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairConfigurationDiffers, eval_time: 14m}
      - alertname: HapairConfigurationDiffers
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank}
            exp_annotations:
              summary: the configurations of tank differ
              description: >-
                Go to the node that has the right file, and run: hapair apply
      - {alertname: HapairCriticalFinding, eval_time: 30m}

  - name: 'The partner is not alive.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="partner-unreachable", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairPartnerNotProtected, eval_time: 4m}
      - alertname: HapairPartnerNotProtected
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, node: alpha}
            exp_annotations:
              summary: alpha has no healthy partner
              description: >-
                Another failure could leave pools unserved. Run: hapair health

  - name: 'Both nodes report wrong-storage, which has no alert of its own. A hold raises none.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="wrong-storage", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
      - {series: 'hapair_finding{pair="tank", node="beta", code="wrong-storage", level="critical", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
      - {series: 'hapair_finding{pair="tank", node="alpha", code="node-standby", level="critical", planned="true", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairCriticalFinding, eval_time: 4m}
      - alertname: HapairCriticalFinding
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, code: wrong-storage, of_node: beta, pool: pool-a, subject: ib0}
            exp_annotations:
              summary: health of tank reports wrong-storage
              description: >-
                For the cause and the next step, run: hapair health

  - name: 'Both nodes report low-space, which has no alert of its own. A hold raises none.'
    interval: 1m
    input_series:
      - {series: 'hapair_finding{pair="tank", node="alpha", code="low-space", level="warning", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
      - {series: 'hapair_finding{pair="tank", node="beta", code="low-space", level="warning", planned="false", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
      - {series: 'hapair_finding{pair="tank", node="alpha", code="node-standby", level="warning", planned="true", of_node="beta", pool="pool-a", subject="ib0"}', values: '1x30'}
    alert_rule_test:
      - {alertname: HapairFinding, eval_time: 14m}
      - alertname: HapairFinding
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, code: low-space, of_node: beta, pool: pool-a, subject: ib0}
            exp_annotations:
              summary: health of tank reports low-space
              description: >-
                For the cause and the next step, run: hapair health
