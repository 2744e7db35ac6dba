#!/bin/sh
# An IMAGE_BUILD command for kind, whose nodes do not see Docker's images. It takes NAME:TAG FOLDER.
set -eu
docker build --tag "$1" "$2"
kind load docker-image "$1"
