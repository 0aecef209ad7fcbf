"""The `Connection` of each built-in real system. `etcd.py` is a typical one."""
