/*
 * process_table_read - reads which processes to supervise: from a development cluster's
 * cluster.json, which `apm2 dev up` writes, or from a node's own apm2.yaml.
 */
#ifndef APM2_PROCESS_TABLE_READ_H
#define APM2_PROCESS_TABLE_READ_H

#include "services/apm2d/process_table.h"

struct process_table_source {
    const char *notify_path;
    const char *dir;      /* of a development cluster, with its PostgreSQL, or NULL and */
    const char *postgres; /* the program */
    const char *config;   /* a node's configuration, and */
    const char *node;     /* its name, and */
    const char *data_dir; /* where a backup of its ledger may lie */
    const char *only;     /* the one service to supervise; nullptr: all */
};

[[nodiscard]] enum apm_err process_table_read(const struct process_table_source *source,
                                              struct process_table **ret_roster,
                                              struct error_detail *ret_detail);

/* Nodes that cluster.json names and the table lacks: added, and wanted up. */
[[nodiscard]] enum apm_err process_table_read_new(const struct process_table_source *source,
                                                  struct process_table *table,
                                                  struct error_detail *ret_detail);

#endif
