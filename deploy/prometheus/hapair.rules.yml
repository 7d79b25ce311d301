# Alerts about pairs of hapair, for Prometheus (rule_files). Each says what happened, to what, why, and what to run.
# Both nodes of a pair are to be scraped: what one says of a pool is half of it.
groups:
  - name: hapair
    rules:
      - alert: HapairAgentDown
        expr: hapair_up == 0 or up{job="hapair"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'hapaird does not answer on {{ $labels.instance }}'
          description: >-
            Its pools run on, and nobody watches them; the partner fences the node if its agent stays away (takeover.agent_silent_ms).
            See there: systemctl status hapaird; on its partner: hapair status

      - alert: HapairMetricsStale
        expr: time() - node_textfile_mtime_seconds{file=~".*/hapair[.]prom"} > 300
        labels: {severity: warning}
        annotations:
          summary: 'the metrics of hapair on {{ $labels.instance }} are {{ $value | humanizeDuration }} old'
          description: >-
            What writes them does not run any more, so nothing here would tell of a failure.
            See there: systemctl list-timers, and whether this works: hapair metrics

      - alert: HapairCcmDown
        expr: hapair_ccm_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'ccmd does not run on {{ $labels.node }}'
          description: >-
            {{ $labels.node }} cannot see its partner and takes nothing over; the partner sees no beat of it, and fences it if that lasts
            (takeover.ccm_silent_ms). See there: systemctl status ccmd; hapair status

      - alert: HapairPoolNotServed
        expr: sum by (pair, pool) (hapair_pool_state{state="serving"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.pool }} of {{ $labels.pair }} is served by nobody'
          description: >-
            No hapaird of {{ $labels.pair }} that answers says that it serves {{ $labels.pool }}. Where one does not answer, the pool may run on
            there. See on both nodes: hapair status (it says what to do); hapair why

      - alert: HapairPoolFailed
        expr: hapair_pool_state{state="failed"} == 1 or on (instance, pair, node, pool) hapair_pool_failed_here == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.node }} could not serve {{ $labels.pool }}'
          description: >-
            A resource of {{ $labels.pool }} did not start, stop or stay up on {{ $labels.node }}, which does not try it again by itself.
            See there which, and why: hapair status; hapair why. After the repair: hapair takeover {{ $labels.pool }}

      - alert: HapairFailover
        expr: time() - hapair_pool_last_failover_timestamp_seconds < 900
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} has taken {{ $labels.pool }} over'
          description: >-
            {{ $value | humanizeDuration }} ago {{ $labels.node }} found its partner down, and then served {{ $labels.pool }}.
            See there on which evidence, and how long each step took: hapair why. Who has it now: hapair status

      - alert: HapairPoolAwayFromHome
        expr: hapair_pool_away_from_home == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.pool }} is served by {{ $labels.node }}, away from its home'
          description: >-
            One node does the work of two, and nothing has given the pool back for an hour: its home is not well, a veto stands against it, or
            giveback is not automatic. See what it waits for: hapair status. To move it: hapair giveback {{ $labels.pool }}

      - alert: HapairPartnerNotProtected
        expr: hapair_partner_verdict{verdict="alive"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.node }} has no partner that could take its pools over'
          description: >-
            For five minutes {{ $labels.node }} has not found its partner alive: should one of the two fail now, its pools may be served by nobody.
            See what it rests on: hapair status; hapair rails

      - alert: HapairRailLost
        expr: >-
          sum without (state) (hapair_rail_state{state=~"connected|one-way"}) == 0
          and on (instance, pair, node) sum without (verdict) (hapair_partner_verdict{verdict=~"alive|storage-stalled|agent-hung|interconnect-lost"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'rail {{ $labels.rail }} of {{ $labels.node }} is lost'
          description: >-
            The partner lives and is not reached over {{ $labels.rail }}: a cable, a port, a switch, or a configuration that differs. The next
            failure of an interconnect weighs more. See its state and last error: hapair rails

      - alert: HapairRailOneWay
        expr: hapair_rail_state{state="one-way"} == 1 or hapair_network_state{state="one-way"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ with $labels.rail }}rail {{ . }}{{ else }}network {{ $labels.network }}{{ end }} of {{ $labels.node }} works one way only'
          description: >-
            The partner's beats come, and this node does not reach it: most often a firewall that lets one node connect.
            See both nodes: hapair rails

      - alert: HapairNetworkLost
        expr: >-
          hapair_network_state{state="unsent"} == 1
          or (hapair_network_state{state="silent"} == 1 and on (instance, pair, node) hapair_partner_verdict{verdict="alive"} == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'no beats go over network {{ $labels.network }} of {{ $labels.node }}'
          description: >-
            The partner lives and is not heard there ({{ $labels.state }}). Without such a network a cut of the rails looks like a death.
            See its state and what was refused: hapair rails

      - alert: HapairMailboxDiskLost
        expr: >-
          hapair_mailbox_state{state="unsent"} == 1
          or (hapair_mailbox_state{state=~"silent|one-way"} == 1 and on (instance, pair, node) hapair_partner_verdict{verdict="alive"} == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'mailbox disk {{ $labels.disk }} carries no beats for {{ $labels.node }}'
          description: >-
            The disk does not answer, is not this pair's, or is not reached by the partner ({{ $labels.state }}).
            What is to be corrected says, on both nodes: hapair mailbox check

      - alert: HapairNoLeases
        expr: hapair_arbiter_troubles > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'nothing arbitrates for {{ $labels.node }}'
          description: >-
            Too many mailbox disks, or Corosync's votes, are missing for leases: a takeover takes a confirmed fence or an operator until they are back.
            See what is wrong: hapair status; hapair check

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
          summary: 'fence device {{ $labels.device }} did not confirm to {{ $labels.node }}'
          description: >-
            {{ $labels.node }} wanted its partner fenced, and {{ $labels.device }} failed or its answer is not known: pools that wait for it are served
            by nobody.
            See what it answered: hapair why. Where you have seen that the partner has no power: hapair confirm-down PARTNER

      - alert: HapairFencingStopped
        expr: increase(hapair_refusals_total{reason="fence-limit"}[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.node }} fences its partner no more by itself'
          description: >-
            It has fenced it as often as fencing.limit allows, so the two may only not see each other; the partner's pools are not taken over.
            See why it is lost again and again: hapair why; hapair rails. Then run there: hapair takeover

      - alert: HapairWatchdogUnprotected
        expr: hapair_watchdog_state{state="armed"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'no watchdog guards {{ $labels.node }}'
          description: >-
            The configured watchdog is missing, held by another program, or cannot be relied upon: should the node hang, nothing resets it, and it
            gets no leases. See what is wrong with it: hapair status

      - alert: HapairMaintenanceForgotten
        expr: >-
          (time() - hapair_inhibition_start_time_seconds{what!="partner-maintenance"} > 4 * 3600)
          unless on (instance, pair, node, what) hapair_inhibition_left_seconds
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} has {{ if eq $labels.what "maintenance" }}been in{{ else }}done no{{ end }} {{ $labels.what }} for {{ $value | humanizeDuration }}'
          description: >-
            An operator wanted it so, without an end, and may have forgotten it: pools do not move by themselves as long as it lasts.
            See who, and why: hapair status. To end it: hapair {{ if eq $labels.what "maintenance" }}maintenance off{{ else }}enable {{ $labels.what }}{{ end }}

      - alert: HapairNodeStraining
        expr: avg_over_time(hapair_node_strain{cause!="none"}[10m]) > 0.5
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} is strained ({{ $labels.cause }})'
          description: >-
            For most of the last ten minutes it ran late, was suspended, or waited for processors, memory or disks. It bears more silence of its partner
            for that, and takes over later. See the figure and what to look at: hapair status

      - alert: HapairConfigurationDiffers
        expr: hapair_configuration_differs == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'the configurations of {{ $labels.pair }} differ'
          description: >-
            {{ $labels.node }} and its partner have different pools, arbiters or limits in their files, and may decide differently.
            Compare the two files, and run on both nodes: hapair check

      - alert: HapairOperatorNeeded
        expr: hapair_operator_needed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} waits for an operator'
          description: >-
            It cannot go on by itself. What happened, and what to do, says there: hapair status
