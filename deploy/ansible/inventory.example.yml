---
hapair:
  hosts:
    alpha:
      hapair_fence: ipmi ip=10.0.0.11 username=hapair password_file=/etc/hapair/ipmi-password
    beta:
      hapair_fence: ipmi ip=10.0.0.12 username=hapair password_file=/etc/hapair/ipmi-password
  vars:
    hapair_debs: "{{ query('fileglob', playbook_dir + '/../../build/packages/hapair_*.deb') }}"
    hapair_packages: [ipmitool, xfsprogs, nfs-kernel-server]
    hapair_secrets:
      ipmi-password: "{{ vault_bmc_password }}"
    hapair_pools:
      - name: files
        settings: home=alpha,device=/dev/disk/by-id/scsi-files,directory=/srv/files,ip=192.0.2.10/24,service=nfs,clients=192.0.2.3
        shares:
          - clients=198.51.100.0/24(ro)
