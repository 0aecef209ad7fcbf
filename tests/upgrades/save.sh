#!/bin/sh
# Makes the store of a release in this folder: sh save.sh PATH/TO/splitbrain RELEASE
for file in pinned.yaml unpinned.yaml; do
    "$1" hunt $file --runs 2 --orders 0 --jobs 1 --store "$2"
    "$1" sweep $file --over cluster.nodes=3 --store "$2"
done
"$1" hunt hunt-bully --runs 2 --orders 0 --jobs 1 --store "$2"
"$1" hunt pinned.yaml --variant raft --mutant commit-without-majority --until-found --shrink 0 --orders 0 --jobs 1 --store "$2"
rm "$2"/*.parquet "$2"/.activity-* "$2"/.index
