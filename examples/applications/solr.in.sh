# Add to solr.in.sh. Solr's status page needs 4lw.commands.whitelist=srvr,ruok,mntr,conf on the members.
ZK_HOST="zk-1:2181,zk-2:2181,zk-3:2181/solr"
ZK_CREATE_CHROOT=true
