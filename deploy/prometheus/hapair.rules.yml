# Prometheus alert rules for hapair (rule_files). Scrape both nodes of each pair.
groups:
  - name: hapair
    rules:
      - alert: HapairAgentDown
        expr: hapair_up == 0 or up{job="hapair"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'hapaird is not responding on {{ $labels.instance }}'
          description: >-
            Its pools keep running unmonitored, and the partner fences the node after takeover.agent_silent_ms. Run systemctl status hapaird
            there, and on the partner: hapair status

      - alert: HapairMetricsStale
        expr: time() - node_textfile_mtime_seconds{file=~".*/hapair[.]prom"} > 300
        labels: {severity: warning}
        annotations:
          summary: 'hapair''s metrics on {{ $labels.instance }} are {{ $value | humanizeDuration }} old'
          description: >-
            The metrics are no longer updated, so a failure would go unnoticed. Check systemctl list-timers there, and run: hapair metrics

      - alert: HapairCcmDown
        expr: >-
          max by (pair, node) (hapair_finding{code=~"ccmd-down"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'ccmd is not running on {{ $labels.node }}'
          description: 'It cannot observe its partner or take over, and is fenced after takeover.ccm_silent_ms. Run there: hapair health'

      - alert: HapairPoolNotServed
        expr: sum by (pair, pool) (hapair_pool_state{state="serving"}) == 0 unless on (pair, pool) hapair_pool_stopped == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'no node serves {{ $labels.pool }} of {{ $labels.pair }}'
          description: >-
            No responding hapaird of {{ $labels.pair }} reports serving {{ $labels.pool }}. It may still be running on a node whose hapaird
            is down. Run on both nodes: hapair status; hapair why

      - alert: HapairPoolRecovering
        expr: >-
          max by (pair, pool) (hapair_finding{code=~"resource-failed|resource-restarting"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.pool }} of {{ $labels.pair }} has been recovering for a minute'
          description: 'A resource is being restarted, and clients wait for it. Run: hapair health'

      - alert: HapairPoolFailed
        expr: >-
          max by (pair, of_node, pool) (hapair_finding{code=~"stop-failed|release-failed|failed-there"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.pool }} failed on {{ $labels.of_node }}'
          description: 'A resource failed to start, stop or stay up. It is retried automatically. For the cause, run: hapair health'

      - alert: HapairFailover
        expr: time() - hapair_pool_last_failover_timestamp_seconds < 900
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} took over {{ $labels.pool }}'
          description: >-
            {{ $labels.node }} took over {{ $labels.pool }} from its failed partner {{ $value | humanizeDuration }} ago. For the evidence
            and timing, run there: hapair why

      - alert: HapairPoolAwayFromHome
        expr: hapair_pool_away_from_home == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.pool }} is served by {{ $labels.node }}, not by its home node'
          description: >-
            The pool has not been given back for an hour. Its home node is unhealthy, a veto blocks the move, or automatic giveback is off.
            Run: hapair status. To move it, run: hapair giveback {{ $labels.pool }}

      - alert: HapairPartnerNotProtected
        expr: >-
          max by (pair, node) (hapair_finding{code=~"partner-(unknown|starting|unproven|stalled|hapaird-hung|ccmd-.*|hung|panicked|booting|leaving|no-rail|unreachable|cut-off|unconfirmed|off|too-old|links-changing)"})
          unless on (pair, node) hapair_partner_standby == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.node }} has no healthy partner'
          description: 'Another failure could leave pools unserved. Run: hapair health'

      - alert: HapairCannotFailOver
        expr: >-
          min by (pair, taker) (hapair_takeover_possible unless hapair_takeover_held == 1) == 0
          unless on (pair) (hapair_partner_standby == 1 and on (instance, pair, node) hapair_partner_verdict{verdict="alive"} == 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.taker }} of {{ $labels.pair }} could not take over'
          description: 'If its partner failed now, a pool would stay unserved. For the reasons, run: hapair health'

      - alert: HapairHoldForgotten
        expr: max by (pair) (hapair_takeover_held or hapair_partner_standby) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: 'a hold has restricted failover in {{ $labels.pair }} for four hours'
          description: 'To see who set it and how to end it, run: hapair status'
      - alert: HapairRailLost
        expr: >-
          max by (pair, node, subject) (hapair_finding{code=~"rail-down"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'rail {{ $labels.subject }} of {{ $labels.node }} is down'
          description: 'The partner is running, but cannot be reached over this rail. For the last error, run: hapair rails'

      - alert: HapairRailOneWay
        expr: >-
          max by (pair, node, subject) (hapair_finding{code=~"rail-one-way|network-one-way"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'the link {{ $labels.subject }} of {{ $labels.node }} works one way only'
          description: 'The usual cause is a firewall. Run on both nodes: hapair rails'

      - alert: HapairNetworkLost
        expr: >-
          max by (pair, node, subject) (hapair_finding{code=~"network-down"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'heartbeat network {{ $labels.subject }} of {{ $labels.node }} is down'
          description: 'Without it, a failure of the rails looks like a node failure. Run: hapair rails'

      - alert: HapairMailboxDiskLost
        expr: >-
          max by (pair, node, subject) (hapair_finding{code=~"mailbox-silent|mailbox-not-shared"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'mailbox disk {{ $labels.subject }} of {{ $labels.node }} carries no heartbeats'
          description: 'The disk does not respond, belongs to another pair, or is not shared. Run on both nodes: hapair mailbox check'

      - alert: HapairNoLeases
        expr: >-
          max by (pair, of_node) (hapair_finding{code=~"mailbox-trouble|quorum-trouble|too-few-mailbox-disks|no-lease|no-lease-no-fence"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.of_node }} may be unable to take over by a lease'
          description: 'Mailbox disks or Corosync votes are missing, so a takeover may need fencing or an operator. Run: hapair health'

      - alert: HapairFenceDeviceUnhealthy
        expr: hapair_fence_device_healthy == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'fence device {{ $labels.device }} of {{ $labels.node }} needs repair'
          description: >-
            A takeover that depends on this device would fail. Run on {{ $labels.node }}: hapair fence test

      - alert: HapairFenceFailing
        expr: sum without (result) (increase(hapair_fences_total{result!="confirmed"}[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: 'fence device {{ $labels.device }} of {{ $labels.node }} did not confirm a fence'
          description: >-
            {{ $labels.node }} tried to fence its partner, and {{ $labels.device }} failed or gave no result. Pools that wait for it are not
            served. Run: hapair why. If you know that the partner is powered off, run: hapair confirm-down PARTNER

      - alert: HapairFencingStopped
        expr: increase(hapair_refusals_total{reason="fence-limit"}[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'automatic fencing is suspended on {{ $labels.node }}'
          description: >-
            fencing.limit was reached, so the partner's pools are not taken over. Find out why the partner keeps failing: hapair why; hapair
            rails. Then run there: hapair takeover

      - alert: HapairWatchdogUnprotected
        expr: >-
          max by (pair, of_node) (hapair_finding{code=~"watchdog-unarmed|watchdog-problem"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.of_node }} is not protected by its watchdog'
          description: 'A hang would not reset the node, and leases are unavailable. Run there: hapair status --verbose'

      - alert: HapairMaintenanceForgotten
        expr: >-
          (time() - hapair_inhibition_start_time_seconds{what!="partner-maintenance"} > 4 * 3600)
          unless on (instance, pair, node, what) hapair_inhibition_left_seconds
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} has had {{ $labels.what }} {{ if eq $labels.what "maintenance" }}on{{ else }}disabled{{ end }} for {{ $value | humanizeDuration }}'
          description: >-
            This setting has no time limit and blocks automatic moves. To see who set it and why, run: hapair status. To end it, run: hapair
            {{ if eq $labels.what "maintenance" }}maintenance off{{ else }}enable {{ $labels.what }}{{ end }}

      - alert: HapairNodeStraining
        expr: avg_over_time(hapair_node_strain{cause!="none"}[10m]) > 0.5
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} is overloaded ({{ $labels.cause }})'
          description: >-
            For most of the last ten minutes it was suspended or short of CPU, memory or disk bandwidth. Its heartbeat timeouts are
            extended, so it detects failures later. Run: hapair status -v

      - alert: HapairConfigurationDiffers
        expr: >-
          max by (pair) (hapair_finding{code=~"configurations-differ|pool-differs"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'the configurations of {{ $labels.pair }} differ'
          description: 'Go to the node that has the right file, and run: hapair apply'

      - alert: HapairOperatorNeeded
        expr: hapair_operator_needed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} needs an operator'
          description: >-
            Something needs repair. For the cause and the next step, run there: hapair status

      # These two have every finding that no rule above reports.
      - alert: HapairCriticalFinding
        expr: >-
          max by (pair, code, of_node, pool, subject) (hapair_finding{level="critical", planned="false",
          code!~"partner-(unknown|starting|unproven|stalled|hapaird-hung|ccmd-.*|hung|panicked|booting|leaving|no-rail|unreachable|cut-off|unconfirmed|off|too-old|links-changing)",
          code!~"ccmd-down|resource-failed|resource-restarting|stop-failed|release-failed|failed-there|rail-down|rail-one-way|network-one-way|network-down",
          code!~"mailbox-silent|mailbox-not-shared|mailbox-trouble|quorum-trouble|too-few-mailbox-disks|no-lease|no-lease-no-fence|watchdog-unarmed|watchdog-problem|configurations-differ|pool-differs",
          code!~"pool-not-served|pool-unknown|fence-device|overloaded|last-fence-failed"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'health of {{ $labels.pair }} reports {{ $labels.code }}'
          description: 'For the cause and the next step, run: hapair health'

      - alert: HapairFinding
        expr: >-
          max by (pair, code, of_node, pool, subject) (hapair_finding{level!="critical", planned="false",
          code!~"partner-(unknown|starting|unproven|stalled|hapaird-hung|ccmd-.*|hung|panicked|booting|leaving|no-rail|unreachable|cut-off|unconfirmed|off|too-old|links-changing)",
          code!~"ccmd-down|resource-failed|resource-restarting|stop-failed|release-failed|failed-there|rail-down|rail-one-way|network-one-way|network-down",
          code!~"mailbox-silent|mailbox-not-shared|mailbox-trouble|quorum-trouble|too-few-mailbox-disks|no-lease|no-lease-no-fence|watchdog-unarmed|watchdog-problem|configurations-differ|pool-differs",
          code!~"pool-not-served|pool-unknown|fence-device|overloaded|last-fence-failed"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'health of {{ $labels.pair }} reports {{ $labels.code }}'
          description: 'For the cause and the next step, run: hapair health'
