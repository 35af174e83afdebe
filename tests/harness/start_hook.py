"""The arguments of the hooks that injection gives the sidecar."""

import pathlib

import yaml

PARTS = pathlib.Path(__file__).resolve().parents[2] / "sidecar/manifests/workload/pod_parts.yaml"


def hook_arguments(port):
    sidecar = yaml.safe_load(PARTS.read_text())["containers"][0]
    command = sidecar["lifecycle"]["postStart"]["exec"]["command"]
    return [word.replace("7422", str(port)) for word in command[1:]]


def stop_hook_arguments():
    return yaml.safe_load(PARTS.read_text())["stopHook"]["exec"]["command"][1:]
