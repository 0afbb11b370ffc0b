#cloud-config
package_update: true
packages: [docker.io, curl]
write_files:
  - path: /root/skep-install.sh
    permissions: "0600"
    content: |
      ${install_command}
runcmd:
  - sh /root/skep-install.sh || (sleep 60 && sh /root/skep-install.sh)
