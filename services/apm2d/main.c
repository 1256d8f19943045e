/*
 * apm2d: keeps the services of a node alive, or of all nodes of a development cluster.
 * No protocol code and no ZeroMQ here: it forks.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/descriptors.h"
#include "common/platform/os/log.h"
#include "common/platform/os/supervisor.h"
#include "services/apm2d/host.h"
#include "services/apm2d/watcher.h"
#include "services/apm2d/options.h"

static const char usage[] =
    "apm2d --config FILE              keeps the node alive that FILE configures\n"
    "      [--service NAME]           only this service of it, as in a container\n"
    "apm2d --lend-sockets PATH        lets other containers listen at this one's address\n"
    "apm2d --dir DIR --postgres FILE  the development cluster in DIR: apm2 dev up starts it\n";

int main(int argc, char **argv)
{
    struct apm2d_options options = {.config = nullptr};

    if (argc == 2 && strcmp(argv[1], "--version") == 0) {
        (void)puts("apm2d " APM2_VERSION);
        return 0;
    }
    if (argc == 3 && strcmp(argv[1], "--lend-sockets") == 0)
        return host_lend_sockets(argv[2]);
    const bool is_good = apm2d_options_read(argc, argv, &options);
    const char *config = options.config, *service = options.service;
    struct process_table_source source = options.source;
    bool is_host = config != nullptr && source.dir == nullptr && source.postgres == nullptr;
    bool is_dev = config == nullptr && source.dir != nullptr && source.postgres != nullptr;
    if (!is_good || (!is_host && (!is_dev || service != nullptr))) {
        (void)fputs(usage, stderr);
        return apm_err_exit(APM_ERR_USAGE);
    }
    log_init("apm2d", "");
    descriptors_raise_limit();
    if (descriptors_check_limit() != APM_OK)
        return apm_err_exit(APM_ERR_NO_DESCRIPTORS);
    if (is_dev)
        (void)setenv(SUPERVISOR_DEVELOPMENT, "1", 1);
    return is_dev ? watcher_run(source.dir, &source) : host_run(config, service);
}
