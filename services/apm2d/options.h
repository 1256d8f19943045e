/*
 * options - the options of apm2d that have a value.
 */
#ifndef APM2_APM2D_OPTIONS_H
#define APM2_APM2D_OPTIONS_H

#include "services/apm2d/watcher.h"

/* All are nullptr unless they are given. */
struct apm2d_options {
    const char *config, *service;
    struct process_table_source source;
};

/* False if an option is unknown, lacks its value, or is given twice with different values. */
bool apm2d_options_read(int argc, char **argv, struct apm2d_options *options);

#endif
