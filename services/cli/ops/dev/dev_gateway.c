#include "services/cli/ops/dev/dev_gateway.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/program.h"
#include "services/cli/ops/cluster/programs.h"
#include "services/cli/ops/dev/dev_ports.h"
#include "services/cli/ops/gateway/caller_rights.h"

static bool has_gateway(const struct cluster_node *node)
{
    char *path = mem_printf("%s" DEV_GATEWAY_CONFIG, node->dir);
    bool exists = access(path, F_OK) == 0;

    free(path);
    return exists;
}

bool dev_gateway_is_on(const struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->n; i++)
        if (has_gateway(&cluster->nodes[i]))
            return true;
    return false;
}

static enum apm_err write_settings(const struct cluster *cluster, uint32_t index)
{
    const struct cluster_node *node = &cluster->nodes[index];
    char *dir = mem_printf("%s/conf.d", node->dir);
    char *path = mem_printf("%s" DEV_GATEWAY_CONFIG, node->dir);
    struct buf text;

    buf_init(&text, 16u * KIB);
    (void)buf_printf(
        &text,
        "# Written by each `apm2 dev up --gateway`. Without this file, the node has no "
        "gateway.\n"
        "gateway_listen: \"http://%s%s:%u\"\n"
        "gateway_callers: \"%s/" DEV_CALLERS "\"\n"
        "gateway_proposals: \"%s\"\n"
        "gateway_urls: \"",
        cluster->actor_key[0] != 0 ? DEV_GATEWAY_CALLER "@" : "", node->address, DEV_GATEWAY_PORT,
        cluster->dir, cluster->dir);
    for (uint32_t i = 0; i < cluster->n; i++)
        (void)buf_printf(&text, "http://%s:%u%s", cluster->nodes[(index + i) % cluster->n].address,
                         DEV_GATEWAY_PORT, i + 1 < cluster->n ? ", " : "\"\n");
    enum apm_err err = file_make_dirs(dir);
    if (err == APM_OK)
        err = file_replace(path, buf_span(&text));
    buf_release(&text);
    free(path);
    free(dir);
    return err;
}

enum apm_err dev_gateway_configure(const struct cluster *cluster, struct command_error *ret_error)
{
    char program[PROGRAM_PATH_MAX];

    if (!program_find("gateway", "apm2-gateway", program)) {
        (void)command_fail(ret_error, APM_ERR_CONFIG,
                           "apm2-gateway is missing from this program's directory");
        command_hint(ret_error, PROGRAMS_INSTALL_HINT);
        return ret_error->err;
    }
    for (uint32_t i = 0; i < cluster->n; i++)
        if (!has_gateway(&cluster->nodes[i]) &&
            dev_ports_check_gateway(cluster->nodes[i].address, ret_error) != APM_OK)
            return ret_error->err;
    char *callers = mem_printf("%s/" DEV_CALLERS, cluster->dir);
    enum apm_err err = file_make_dirs(callers);
    free(callers);
    for (uint32_t i = 0; i < cluster->n && err == APM_OK; i++)
        err = write_settings(cluster, i);
    if (err != APM_OK)
        return command_fail(ret_error, err, "cannot write the gateways' settings in %s: %s",
                            cluster->dir, apm_err_text(err));
    return APM_OK;
}

enum apm_err dev_gateway_add_caller(const struct target *target, const struct cluster *cluster,
                                    struct command_error *ret_error)
{
    struct target as_operator = *target;
    struct caller_folder folder = {.target = &as_operator};
    struct caller_file file = {
        .name = DEV_GATEWAY_CALLER, .space = NAMESPACE_KERNEL, .grants = {{{.rights = "*/*"}}, 1}};

    as_operator.cluster = cluster->dir;
    as_operator.node = nullptr;
    as_operator.key = cluster->actor_key;
    (void)snprintf(folder.dir, sizeof(folder.dir), "%s/" DEV_CALLERS, cluster->dir);
    if (caller_folder_has(&folder, file.name, CALLER_IN_FORCE))
        return APM_OK;
    if (caller_folder_has(&folder, file.name, CALLER_OFF) &&
        caller_rights_revoke(&folder, file.name, false, ret_error) != APM_OK)
        return ret_error->err;
    /* It has no token until `apm2 gateway rotate dev` makes one. */
    randombytes_buf(file.credential.b, sizeof(file.credential.b));
    json_t *terms = json_object();
    const enum apm_err err = caller_rights_add(&folder, &file, terms, ret_error);
    json_decref(terms);
    return err;
}
