/*
 * observation_delays - the delays beyond which status and doctor report a node's observations.
 *
 * The alerts in deploy/prometheus/apm2.rules.yml have the same limits.
 */
#ifndef APM2_OBSERVATION_DELAYS_H
#define APM2_OBSERVATION_DELAYS_H

#define MERGE_LAG_MAX_S 10u
#define ANCHOR_OVERDUE_MAX_S 120u

#endif
