# What hapair.rules.yml tells and when: promtool test rules deploy/prometheus/hapair.rules.test.yml
rule_files: [hapair.rules.yml]
evaluation_interval: 1m

tests:
  - name: 'A healthy pair fires nothing.'
    interval: 1m
    input_series:
      - {series: 'hapair_fence_device_healthy{pair="tank", node="alpha", device="power"}', values: '1x90'}
      - {series: 'hapair_up{instance="alpha:9100"}', values: '1x90'}
      - {series: 'hapair_ccm_up{pair="tank", node="alpha", instance="alpha:9100"}', values: '1x90'}
      - {series: 'hapair_partner_verdict{pair="tank", node="alpha", instance="alpha:9100", verdict="alive"}', values: '1x90'}
      - {series: 'hapair_rail_state{pair="tank", node="alpha", instance="alpha:9100", rail="ib0", state="connected"}', values: '1x90'}
      - {series: 'hapair_rail_state{pair="tank", node="alpha", instance="alpha:9100", rail="ib0", state="one-way"}', values: '0x90'}
      - {series: 'hapair_network_state{pair="tank", node="alpha", instance="alpha:9100", network="mgmt", state="beats"}', values: '1x90'}
      - {series: 'hapair_mailbox_state{pair="tank", node="alpha", instance="alpha:9100", disk="shared", state="beats"}', values: '1x90'}
      - {series: 'hapair_watchdog_state{pair="tank", node="alpha", instance="alpha:9100", state="armed"}', values: '1x90'}
      - {series: 'hapair_fences_total{pair="tank", node="alpha", instance="alpha:9100", device="ipmi", result="failed"}', values: '0x90'}
      - {series: 'hapair_refusals_total{pair="tank", node="alpha", instance="alpha:9100", reason="fence-limit"}', values: '0x90'}
      - {series: 'hapair_arbiter_troubles{pair="tank", node="alpha", instance="alpha:9100"}', values: '0x90'}
      - {series: 'hapair_operator_needed{pair="tank", node="alpha", instance="alpha:9100"}', values: '0x90'}
      - {series: 'hapair_configuration_differs{pair="tank", node="alpha", instance="alpha:9100"}', values: '0x90'}
      - {series: 'hapair_node_strain{pair="tank", node="alpha", instance="alpha:9100", cause="none"}', values: '1x90'}
      - {series: 'hapair_node_strain{pair="tank", node="alpha", instance="alpha:9100", cause="io"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a", state="serving"}', values: '1x90'}
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a", state="failed"}', values: '0x90'}
      - {series: 'hapair_pool_failed_here{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a"}', values: '0x90'}
      - {series: 'hapair_pool_away_from_home{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-b", state="serving"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-b", state="failed"}', values: '0x90'}
      - {series: 'hapair_pool_failed_here{pair="tank", node="alpha", instance="alpha:9100", pool="pool-b"}', values: '0x90'}
      - {series: 'hapair_pool_away_from_home{pair="tank", node="alpha", instance="alpha:9100", pool="pool-b"}', values: '0x90'}
      - {series: 'hapair_up{instance="beta:9100"}', values: '1x90'}
      - {series: 'hapair_ccm_up{pair="tank", node="beta", instance="beta:9100"}', values: '1x90'}
      - {series: 'hapair_partner_verdict{pair="tank", node="beta", instance="beta:9100", verdict="alive"}', values: '1x90'}
      - {series: 'hapair_rail_state{pair="tank", node="beta", instance="beta:9100", rail="ib0", state="connected"}', values: '1x90'}
      - {series: 'hapair_rail_state{pair="tank", node="beta", instance="beta:9100", rail="ib0", state="one-way"}', values: '0x90'}
      - {series: 'hapair_network_state{pair="tank", node="beta", instance="beta:9100", network="mgmt", state="beats"}', values: '1x90'}
      - {series: 'hapair_mailbox_state{pair="tank", node="beta", instance="beta:9100", disk="shared", state="beats"}', values: '1x90'}
      - {series: 'hapair_watchdog_state{pair="tank", node="beta", instance="beta:9100", state="armed"}', values: '1x90'}
      - {series: 'hapair_fences_total{pair="tank", node="beta", instance="beta:9100", device="ipmi", result="failed"}', values: '0x90'}
      - {series: 'hapair_refusals_total{pair="tank", node="beta", instance="beta:9100", reason="fence-limit"}', values: '0x90'}
      - {series: 'hapair_arbiter_troubles{pair="tank", node="beta", instance="beta:9100"}', values: '0x90'}
      - {series: 'hapair_operator_needed{pair="tank", node="beta", instance="beta:9100"}', values: '0x90'}
      - {series: 'hapair_configuration_differs{pair="tank", node="beta", instance="beta:9100"}', values: '0x90'}
      - {series: 'hapair_node_strain{pair="tank", node="beta", instance="beta:9100", cause="none"}', values: '1x90'}
      - {series: 'hapair_node_strain{pair="tank", node="beta", instance="beta:9100", cause="io"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="beta", instance="beta:9100", pool="pool-a", state="serving"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="beta", instance="beta:9100", pool="pool-a", state="failed"}', values: '0x90'}
      - {series: 'hapair_pool_failed_here{pair="tank", node="beta", instance="beta:9100", pool="pool-a"}', values: '0x90'}
      - {series: 'hapair_pool_away_from_home{pair="tank", node="beta", instance="beta:9100", pool="pool-a"}', values: '0x90'}
      - {series: 'hapair_pool_state{pair="tank", node="beta", instance="beta:9100", pool="pool-b", state="serving"}', values: '1x90'}
      - {series: 'hapair_pool_state{pair="tank", node="beta", instance="beta:9100", pool="pool-b", state="failed"}', values: '0x90'}
      - {series: 'hapair_pool_failed_here{pair="tank", node="beta", instance="beta:9100", pool="pool-b"}', values: '0x90'}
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
                hapaird does not answer on alpha:9100
              description: >-
                Its pools run on, and nobody watches them; the partner fences the node if its agent stays away (takeover.agent_silent_ms). See there:
                systemctl status hapaird; on its partner: hapair status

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
                the metrics of hapair on alpha:9100 are 10m 0s old
              description: >-
                What writes them does not run any more, so nothing here would tell of a failure. See there: systemctl list-timers, and whether this works:
                hapair metrics

  - name: 'ccmd is gone.'
    interval: 1m
    input_series:
      - {series: 'hapair_ccm_up{pair="tank", node="alpha", instance="alpha:9100"}', values: '0x10'}
    alert_rule_test:
      - {alertname: HapairCcmDown, eval_time: 0m}
      - alertname: HapairCcmDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, node: alpha, instance: "alpha:9100"}
            exp_annotations:
              summary: >-
                ccmd does not run on alpha
              description: >-
                alpha cannot see its partner and takes nothing over; the partner sees no beat of it, and fences it if that lasts (takeover.ccm_silent_ms).
                See there: systemctl status ccmd; hapair status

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
                pool-a of tank is served by nobody
              description: >-
                No hapaird of tank that answers says that it serves pool-a. Where one does not answer, the pool may run on there. See on both nodes: hapair
                status (it says what to do); hapair why

  - name: 'A resource does not start here, and the partner serves the pool.'
    interval: 1m
    input_series:
      - {series: 'hapair_pool_state{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a", state="failed"}', values: '0x10'}
      - {series: 'hapair_pool_failed_here{pair="tank", node="alpha", instance="alpha:9100", pool="pool-a"}', values: '1x10'}
    alert_rule_test:
      - {alertname: HapairPoolFailed, eval_time: 0m}
      - alertname: HapairPoolFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, node: alpha, instance: "alpha:9100", pool: pool-a}
            exp_annotations:
              summary: >-
                alpha could not serve pool-a
              description: >-
                A resource of pool-a did not start, stop or stay up on alpha, which does not try it again by itself. See there which, and why: hapair
                status; hapair why. After the repair: hapair takeover pool-a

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
                alpha has taken pool-b over
              description: >-
                5m 0s ago alpha found its partner down, and then served pool-b. See there on which evidence, and how long each step took: hapair why. Who
                has it now: hapair status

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
                pool-b is served by alpha, away from its home
              description: >-
                One node does the work of two, and nothing has given the pool back for an hour: its home is not well, a veto stands against it, or giveback
                is not automatic. See what it waits for: hapair status. To move it: hapair giveback pool-b

  - name: 'The partner is not alive.'
    interval: 1m
    input_series:
      - {series: 'hapair_partner_verdict{pair="tank", node="alpha", instance="alpha:9100", verdict="alive"}', values: '0x10'}
    alert_rule_test:
      - {alertname: HapairPartnerNotProtected, eval_time: 4m}
      - alertname: HapairPartnerNotProtected
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, node: alpha, instance: "alpha:9100", verdict: alive}
            exp_annotations:
              summary: >-
                alpha has no partner that could take its pools over
              description: >-
                For five minutes alpha has not found its partner alive: should one of the two fail now, its pools may be served by nobody. See what it rests
                on: hapair status; hapair rails

  - name: 'A rail is cut while the partner is seen over another.'
    interval: 1m
    input_series:
      - {series: 'hapair_rail_state{pair="tank", node="alpha", instance="alpha:9100", rail="ib0", state="connected"}', values: '0x10'}
      - {series: 'hapair_rail_state{pair="tank", node="alpha", instance="alpha:9100", rail="ib0", state="one-way"}', values: '0x10'}
      - {series: 'hapair_partner_verdict{pair="tank", node="alpha", instance="alpha:9100", verdict="alive"}', values: '1x10'}
      - {series: 'hapair_partner_verdict{pair="tank", node="alpha", instance="alpha:9100", verdict="interconnect-lost"}', values: '0x10'}
    alert_rule_test:
      - {alertname: HapairRailLost, eval_time: 0m}
      - alertname: HapairRailLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", rail: ib0}
            exp_annotations:
              summary: >-
                rail ib0 of alpha is lost
              description: >-
                The partner lives and is not reached over ib0: a cable, a port, a switch, or a configuration that differs. The next failure of an
                interconnect weighs more. See its state and last error: hapair rails

  - name: 'The partner is dead: its rails are no news.'
    interval: 1m
    input_series:
      - {series: 'hapair_rail_state{pair="tank", node="alpha", instance="alpha:9100", rail="ib0", state="connected"}', values: '0x10'}
      - {series: 'hapair_partner_verdict{pair="tank", node="alpha", instance="alpha:9100", verdict="alive"}', values: '0x10'}
      - {series: 'hapair_partner_verdict{pair="tank", node="alpha", instance="alpha:9100", verdict="unreachable"}', values: '1x10'}
    alert_rule_test:
      - {alertname: HapairRailLost, eval_time: 5m}

  - name: 'A firewall lets one node connect.'
    interval: 1m
    input_series:
      - {series: 'hapair_rail_state{pair="tank", node="alpha", instance="alpha:9100", rail="ib0", state="one-way"}', values: '1x10'}
    alert_rule_test:
      - {alertname: HapairRailOneWay, eval_time: 0m}
      - alertname: HapairRailOneWay
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", rail: ib0, state: one-way}
            exp_annotations:
              summary: >-
                rail ib0 of alpha works one way only
              description: >-
                The partner's beats come, and this node does not reach it: most often a firewall that lets one node connect. See both nodes: hapair rails

  - name: 'Beats go one way only over a network.'
    interval: 1m
    input_series:
      - {series: 'hapair_network_state{pair="tank", node="alpha", instance="alpha:9100", network="mgmt", state="one-way"}', values: '1x10'}
    alert_rule_test:
      - {alertname: HapairRailOneWay, eval_time: 0m}
      - alertname: HapairRailOneWay
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", network: mgmt, state: one-way}
            exp_annotations:
              summary: >-
                network mgmt of alpha works one way only
              description: >-
                The partner's beats come, and this node does not reach it: most often a firewall that lets one node connect. See both nodes: hapair rails

  - name: 'A network is silent while the partner lives.'
    interval: 1m
    input_series:
      - {series: 'hapair_network_state{pair="tank", node="alpha", instance="alpha:9100", network="mgmt", state="silent"}', values: '1x10'}
      - {series: 'hapair_partner_verdict{pair="tank", node="alpha", instance="alpha:9100", verdict="alive"}', values: '1x10'}
    alert_rule_test:
      - {alertname: HapairNetworkLost, eval_time: 0m}
      - alertname: HapairNetworkLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", network: mgmt, state: silent}
            exp_annotations:
              summary: >-
                no beats go over network mgmt of alpha
              description: >-
                The partner lives and is not heard there (silent). Without such a network a cut of the rails looks like a death. See its state and what was
                refused: hapair rails

  - name: 'A mailbox disk takes no writes.'
    interval: 1m
    input_series:
      - {series: 'hapair_mailbox_state{pair="tank", node="alpha", instance="alpha:9100", disk="shared", state="unsent"}', values: '1x10'}
    alert_rule_test:
      - {alertname: HapairMailboxDiskLost, eval_time: 0m}
      - alertname: HapairMailboxDiskLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", disk: shared, state: unsent}
            exp_annotations:
              summary: >-
                mailbox disk shared carries no beats for alpha
              description: >-
                The disk does not answer, is not this pair's, or is not reached by the partner (unsent). What is to be corrected says, on both nodes: hapair
                mailbox check

  - name: 'Most of the mailbox disks are lost.'
    interval: 1m
    input_series:
      - {series: 'hapair_arbiter_troubles{pair="tank", node="alpha", instance="alpha:9100"}', values: '2x10'}
    alert_rule_test:
      - {alertname: HapairNoLeases, eval_time: 4m}
      - alertname: HapairNoLeases
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, pair: tank, node: alpha, instance: "alpha:9100"}
            exp_annotations:
              summary: >-
                nothing arbitrates for alpha
              description: >-
                Too many mailbox disks, or Corosync's votes, are missing for leases: a takeover takes a confirmed fence or an operator until they are back.
                See what is wrong: hapair status; hapair check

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
                fence device ipmi did not confirm to alpha
              description: >-
                alpha wanted its partner fenced, and ipmi failed or its answer is not known: pools that wait for it are served by nobody. See what it
                answered: hapair why. Where you have seen that the partner has no power: hapair confirm-down PARTNER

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
                alpha fences its partner no more by itself
              description: >-
                It has fenced it as often as fencing.limit allows, so the two may only not see each other; the partner's pools are not taken over. See why
                it is lost again and again: hapair why; hapair rails. Then run there: hapair takeover

  - name: 'The watchdog is held by another program.'
    interval: 1m
    input_series:
      - {series: 'hapair_watchdog_state{pair="tank", node="alpha", instance="alpha:9100", state="armed"}', values: '0x10'}
    alert_rule_test:
      - {alertname: HapairWatchdogUnprotected, eval_time: 0m}
      - alertname: HapairWatchdogUnprotected
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100", state: armed}
            exp_annotations:
              summary: >-
                no watchdog guards alpha
              description: >-
                The configured watchdog is missing, held by another program, or cannot be relied upon: should the node hang, nothing resets it, and it gets
                no leases. See what is wrong with it: hapair status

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
                alpha has been in maintenance for 4h 10m 0s
              description: >-
                An operator wanted it so, without an end, and may have forgotten it: pools do not move by themselves as long as it lasts. See who, and why:
                hapair status. To end it: hapair maintenance off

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
                alpha is strained (io)
              description: >-
                For most of the last ten minutes it ran late, was suspended, or waited for processors, memory or disks. It bears more silence of its partner
                for that, and takes over later. See the figure and what to look at: hapair status

  - name: 'The files of the two nodes differ.'
    interval: 1m
    input_series:
      - {series: 'hapair_configuration_differs{pair="tank", node="alpha", instance="alpha:9100"}', values: '1x20'}
    alert_rule_test:
      - {alertname: HapairConfigurationDiffers, eval_time: 14m}
      - alertname: HapairConfigurationDiffers
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, pair: tank, node: alpha, instance: "alpha:9100"}
            exp_annotations:
              summary: >-
                the configurations of tank differ
              description: >-
                alpha and its partner have different pools, arbiters or limits in their files, and may decide differently. Compare the two files, and run on
                both nodes: hapair check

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
                alpha waits for an operator
              description: >-
                It cannot go on by itself. What happened, and what to do, says there: hapair status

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
