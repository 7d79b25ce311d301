---
# See docs/ansible.md.
hapair_debs: []
hapair_packages: []
hapair_secrets: {}
hapair_pools: []
hapair_init_options: []
hapair_via: ""
