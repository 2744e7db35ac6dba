#!/usr/bin/env bash
# Runs the smallest Ceph cluster that serves S3, with its objects in memory.
# Usage, in an empty directory: radosgw.sh PORT MONITOR_PORT ACCESS_KEY SECRET
set -euo pipefail
fsid=$(cat /proc/sys/kernel/random/uuid)
export CEPH_CONF=$PWD/ceph.conf
mkdir mon osd rgw
cat >"$CEPH_CONF" <<CONF
[global]
fsid = $fsid
mon host = [v2:127.0.0.1:$2]
public addr = 127.0.0.1
auth cluster required = none
auth service required = none
auth client required = none
ms mon client mode = crc
run dir = $PWD
log file = $PWD/\$name.log
mon cluster log file = $PWD/cluster.log
mon data = $PWD/mon
mon data avail crit = 0
osd data = $PWD/osd
osd objectstore = memstore
osd pool default size = 1
osd crush chooseleaf type = 0
rgw data = $PWD/rgw
rgw frontends = beast endpoint=127.0.0.1:$1
rgw crypt require ssl = false
CONF
monmaptool --create --fsid "$fsid" --addv a "[v2:127.0.0.1:$2]" monmap
ceph-mon --id a --mkfs --monmap monmap
ceph-mon --id a --foreground &
ceph osd new "$fsid"
ceph-osd --id 0 --mkfs --osd-uuid "$fsid"
ceph-osd --id 0 --foreground &
radosgw-admin user create --uid test --display-name test --access-key "$3" --secret-key "$4"
radosgw --foreground
