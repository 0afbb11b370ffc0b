#cloud-config
package_update: true
packages: [docker.io, curl]
write_files:
  - path: /root/skep-line.sh
    permissions: "0600"
    content: |
      ${install_line}
runcmd:
  - sh /root/skep-line.sh || (sleep 60 && sh /root/skep-line.sh)
