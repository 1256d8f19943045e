/*
 * connection_budget - how many connections of clients fit into a limit on open files.
 *
 * Consensus holds no more than this, whatever its settings say, and `apm2 doctor` does the same
 * arithmetic. Bursts beyond it are stopped by the ceilings of descriptors.h.
 */
#ifndef APM2_CONNECTION_BUDGET_H
#define APM2_CONNECTION_BUDGET_H

#include <stdint.h>

struct connection_budget {
    uint64_t open_files;
    uint32_t n_validators;
    uint32_t clients; /* the setting client_connections_max */
};

/* How many it admits: `clients` or fewer. With 0 it does not start. */
uint32_t connection_budget_clients(const struct connection_budget *budget);
/* A limit on open files with which it admits all `clients`; a multiple of 256. */
uint64_t connection_budget_needed(const struct connection_budget *budget);

#endif
