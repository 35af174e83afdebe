#!/usr/bin/env bash
# The first process of a node, in process, mount, network, host name and IPC namespaces
# of its own: when it is killed, everything in the node ends at once, as in a power cut.
#
#   node_init.sh NAME ADDRESS FOLDER PROGRAMS
#
# FOLDER has what node.py wrote; PROGRAMS has kubelet and kube-proxy.
set -euo pipefail
name=$1 address=$2 folder=$3 programs=$4
cd "$folder"
# What containerd mounts is seen by the containers, and nowhere outside.
mount --make-rshared /
mount -t tmpfs tmpfs /run
# A kubelet has a socket here, whatever its --root-dir.
mkdir -p /var/lib/kubelet
mount -t tmpfs tmpfs /var/lib/kubelet
# It also links logs here, and before 1.30 it ignores podLogsDir.
mount -t tmpfs tmpfs /var/log
mkdir -p pods /var/log/pods
mount --bind pods /var/log/pods
# A /sys that shows this network, with the machine's control groups in it. They are made
# private first: to unmount the copy would otherwise unmount the original.
mkdir /run/cgroup
mount --rbind /sys/fs/cgroup /run/cgroup
mount -t sysfs sysfs /sys
mount --rbind /run/cgroup /sys/fs/cgroup
mount --make-rprivate /run/cgroup
umount -l /run/cgroup
mount -t proc proc /proc
# The kubelet writes settings of the kernel, which the whole machine shares. It finds
# the values that it wants in files that lie over the real ones.
for file in settings/*; do
  mount --bind "$file" "/proc/sys/$(tr . / <<<"${file#settings/}")"
done
hostname "$name"
until ip route get 10.96.0.1 >/dev/null 2>&1; do sleep 0.02; done
echo 1 >/proc/sys/net/ipv4/ip_forward

# As on any node, what was killed is started again.
keep() {
  local code
  while "$@"; code=$?; [ "$code" -gt 128 ]; do :; done
}

containerd --config containerd.toml >containerd.log 2>&1 &
until [ -S /run/containerd/containerd.sock ]; do sleep 0.05; done
keep "$programs/kubelet" --config=kubelet.json --kubeconfig=node.kubeconfig \
  --hostname-override="$name" --node-ip="$address" --root-dir="$folder/kubelet" \
  --cert-dir="$folder/kubelet/pki" >kubelet.log 2>&1 &
keep "$programs/kube-proxy" --config=proxy.json >proxy.log 2>&1 &
# The node is down if one of them ends by itself; orphans of containers are reaped on the way.
wait -n
