#include "services/apm2d/host.h"

#include <unistd.h>
#include <stdlib.h>

#include "common/platform/conf/conf.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "services/apm2d/watcher.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/supervisor.h"
#include "common/platform/os/socket_loan.h"
#include "common/platform/service/node_note.h"

static enum apm_err read_settings(const char *config, struct conf **ret_conf)
{
    struct conf_sources sources = {.file = config, .environment = environ};
    struct buf message;
    buf_init(&message, 4096);
    enum apm_err err = conf_read(&sources, ret_conf, &message);
    if (err != APM_OK) {
        err = APM_ERR_CONFIG;
        LOG_ERROR("settings_refused", F_STR("detail", buf_str(&message)),
                  F_STR("hint", "correct it and start again"));
    }
    buf_release(&message);
    return err;
}

int host_run(const char *config, const char *service)
{
    if (service != nullptr && node_service_find(service) == NODE_SERVICE_END) {
        LOG_ERROR("no_such_service", F_STR("name", service),
                  F_STR("hint", "see: apm2 service list"));
        return apm_err_exit(APM_ERR_USAGE);
    }
    struct conf *conf = nullptr;
    enum apm_err err = read_settings(config, &conf);
    if (err != APM_OK)
        return apm_err_exit(err);

    struct process_table_source source = {
        .config = config,
        .only = service,
        .node = conf_str(conf, SETTING_node),
        .data_dir = conf_str(conf, SETTING_data_dir),
    };
    const char *shared = conf_str(conf, SETTING_run_dir);
    char *run_dir = service != nullptr ? mem_printf(SUPERVISOR_SERVICE_DIR, shared, service)
                                       : mem_strdup(shared);
    log_init("apm2d", source.node);
    log_set_level((enum log_level)conf_word(conf, SETTING_log_level));
    log_set_format((enum log_format)conf_word(conf, SETTING_log_format));
    err = file_make_dirs(run_dir);
    if (err != APM_OK)
        LOG_ERROR("run_dir_unusable", F_STR("run_dir", run_dir), F_ERR(err),
                  F_STR("hint", "create it, or set run_dir"));
    /* The node works without it, and a container has no other users. */
    if (err == APM_OK && service == nullptr && node_note_write(conf) != APM_OK)
        LOG_WARN("node_note_unwritten", F_STR("run_dir", run_dir),
                 F_STR("hint", "only root can ask for the status until the next start"));
    int code = err == APM_OK ? watcher_run(run_dir, &source) : apm_err_exit(err);
    free(run_dir);
    conf_destroy(&conf);
    return code;
}

int host_lend_sockets(const char *path)
{
    const int why = socket_loan_serve(path);

    log_init("apm2d", "");
    LOG_ERROR("cannot_lend", F_STR("path", path), F_STR("why", strerror(why)));
    return apm_err_exit(APM_ERR_IO);
}
