---
hapair_cache: /var/cache/hapair-ansible
hapair_accepted: /etc/hapair/ansible
hapair_partner: "{{ ansible_play_hosts_all | difference([inventory_hostname]) | first }}"
hapair_name: "{{ hapair_node | default(inventory_hostname_short) }}"
hapair_partner_name: "{{ hostvars[hapair_partner].hapair_node | default(hostvars[hapair_partner].inventory_hostname_short) }}"
hapair_removed_pools: "{{ hapair_pools | selectattr('state', 'defined') | selectattr('state', 'eq', 'absent') }}"
hapair_kept_pools: "{{ hapair_pools | reject('in', hapair_removed_pools) }}"
# The commands run on the first host that has a configuration, or else on the first host.
hapair_configured: >-
  {{ ansible_play_hosts_all | map('extract', hostvars) | selectattr('hapair_file.stat.exists') | map(attribute='inventory_hostname') }}
hapair_leader: "{{ (hapair_configured + ansible_play_hosts_all) | first }}"
