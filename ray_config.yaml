# A Ray cluster over three regions, for Ray's launcher, which needs boto3 (pip install boto3).
# Run these commands in the checkout, because `file_mounts` copies the current folder:
#   ray up ray_config.yaml            starts the head, and returns; the workers join minutes later
#   ray exec ray_config.yaml 'ray status'      lists the workers that have joined: wait for them
#   ray exec ray_config.yaml 'splitbrain run splitbrain-checkout/FILE --fabric ray --address auto'
#                                     a file is looked up in the head's home folder, which has the copy of the checkout
#   ray rsync-down ray_config.yaml /home/ray/runs/ runs/     without the last slashes, rsync_exclude omits the runs
#   ray down ray_config.yaml          ends them, and their cost
# Each node offers a resource named after its region (a region of a latency profile), by which nodes of an experiment
# can be placed where they belong. One provider's launcher works in one region at a time: for real distances start
# workers elsewhere by `ray start --address HEAD:6379 --resources '{"region_eu-west-1": 1000}'`.
# They need a copy of ~/.ray/auth_token, RAY_AUTH_MODE=token, and a private network with the others (VPC peering).
# Ray's security group admits only ssh from outside, so add a rule for that network's ports above 1024.
#
# On your own machines, `ray start` is simpler. For `ray up`, each machine needs ssh, a C23 compiler, and a virtual
# environment on the PATH of ~/.bashrc. Change a copy of this file as follows:
# - Keep only cluster_name, auth_mode, file_mounts, the two rsync_ keys and the two lists of start commands.
# - Add `provider: {type: local, head_ip: HEAD, worker_ips: [...]}`, and `auth` with ssh_user and ssh_private_key.
# - As setup_commands, install the checkout unless `splitbrain doctor virtual-time` passes.
# - That provider has no node types, and hence no regions. Give each machine a ~/region.json such as
#   {"region_eu-west-1": 1000}, and add --resources "$(cat ~/region.json)" to both `ray start` commands.
# Then run `RAY_UP_enable_autoscaler_v2=0 ray up FILE`. Without that variable, some workers may never join.
cluster_name: splitbrain
max_workers: 6
idle_timeout_minutes: 15

provider:
  type: aws
  region: us-east-1
  cache_stopped_nodes: false # nothing is left behind that costs

# `ray up` copies your ~/.ray/auth_token to every machine, and generates one if you have none. The image's Ray needs it.
auth_mode: token

auth:
  ssh_user: ubuntu

# Everything runs in this image: the machines' own Python is older than the 3.14 that splitbrain needs. Its Ray is the
# one of constraints.txt.
docker:
  image: rayproject/ray:2.61.0-py314-cpu
  container_name: splitbrain
  # Real servers also need this line, which weakens the container's isolation:
  # run_options: ["--security-opt seccomp=unconfined", "--security-opt apparmor=unconfined"]

available_node_types:
  head:
    node_config: &machine
      InstanceType: m7i.xlarge
      # Ubuntu 22.04 in us-east-1, with Linux 5.15 or later. Ray's default has 5.4, and real servers need 5.9.
      # For the newest id, or that of another region:
      #   aws ssm get-parameter --name /aws/service/canonical/ubuntu/server/22.04/stable/current/amd64/hvm/ebs-gp2/ami-id
      # `resolve:ssm:` needs a permission that Ray doesn't give the head, which starts the workers.
      ImageId: ami-0f9de6e2d2f067fca
      BlockDeviceMappings: [{DeviceName: /dev/sda1, Ebs: {VolumeSize: 256}}] # GiB, as in Ray's defaults
    resources: {"CPU": 0} # no simulated runs and no nodes beside the coordinator
    min_workers: 0
    max_workers: 0
  worker-us-east-1:
    node_config: {<<: *machine, InstanceType: m7i.large}
    resources: {"CPU": 2, "region_us-east-1": 1000}
    min_workers: 2 # a run on Ray uses the machines that are up, and requests no more
    max_workers: 2
  worker-eu-west-1:
    node_config: {<<: *machine, InstanceType: m7i.large}
    resources: {"CPU": 2, "region_eu-west-1": 1000}
    min_workers: 2
    max_workers: 2
  worker-ap-southeast-1:
    node_config: {<<: *machine, InstanceType: m7i.large}
    resources: {"CPU": 2, "region_ap-southeast-1": 1000}
    min_workers: 1
    max_workers: 2

head_node_type: head

# Not ~/splitbrain: a Python that starts in the home directory would import that folder in place of the package.
file_mounts: {"~/splitbrain-checkout": "."}
# Hidden and ignored files stay on the laptop. So do its binaries, which may be for another system.
# rsync knows no `!path`, and no store by its content: list a store that is not called runs in .rayignore.
# The `+` includes the C sources, which .gitignore lists and then takes back with `!`.
rsync_exclude: [".*", "runs/", "build/", "*.so", "processes/lockstep", "processes/preload", "+ processes/**.c"]
rsync_filter: [".gitignore", ".rayignore"]

# Ubuntu comes without Docker.
initialization_commands:
  - cloud-init status --wait || true
  - command -v docker || (sudo apt-get update && sudo apt-get -o DPkg::Lock::Timeout=600 install --yes docker.io)
  - sudo usermod -aG docker $USER

# The image has no C compiler, and pip succeeds without one. So `doctor` fails the setup if the stepper is not compiled.
# The GCC of the image's Ubuntu is too old for C23, so the compiler comes from conda-forge.
setup_commands:
  - test -d ~/gcc || conda create --yes --quiet --prefix ~/gcc --channel conda-forge gcc=16 sysroot_linux-64=2.34
  - cd ~/splitbrain-checkout && PATH=$PATH:~/gcc/bin python -m pip install --quiet --editable . -c constraints.txt
  - splitbrain doctor virtual-time

head_start_ray_commands:
  - ray stop
  # The control plane listens inside the private network only; never open these ports to the world.
  # Without the empty URL, Ray reports to its makers that usage statistics are disabled.
  # RAY_worker_niceness=0 is not needed here: splitbrain sets it for its own workers.
  - >-
    RAY_USAGE_STATS_REPORT_URL= ray start --head --port=6379 --include-dashboard=false --disable-usage-stats
    --autoscaling-config=~/ray_bootstrap_config.yaml

worker_start_ray_commands:
  - ray stop
  - ray start --address=$RAY_HEAD_IP:6379
