#!/usr/bin/env bash
# Large values come from one validator. If that one lies or is silent, or a witness lies about the
# digest, gets, lists and watches still give the true values, and turn to other validators.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/false_reads.sh"

start_with_false_reads
run_modules false_bodies
pass
