"""What scripts/mutate and the runners of planted bugs share. See README.md."""
