#include "services/cli/gateway/dev_caller.h"

#include <sodium.h>
#include <stdio.h>

#include "services/cli/gateway/caller_folder.h"
#include "services/cli/ops/dev/dev_gateway.h"

int dev_gateway_add_caller(const struct invocation *invocation, const struct cluster *cluster)
{
    struct invocation as_operator = *invocation;
    struct caller_folder folder = {.invocation = &as_operator};
    struct caller_file file = {
        .name = DEV_GATEWAY_CALLER, .space = NAMESPACE_KERNEL, .grants = {{{.rights = "*/*"}}, 1}};

    as_operator.target.cluster = cluster->dir;
    as_operator.target.node = nullptr;
    as_operator.target.key = cluster->actor_key;
    (void)snprintf(folder.dir, sizeof(folder.dir), "%s/" DEV_CALLERS, cluster->dir);
    if (caller_folder_has(&folder, file.name, CALLER_IN_FORCE))
        return 0;
    int code = caller_folder_has(&folder, file.name, CALLER_OFF)
                   ? caller_folder_revoke(&folder, file.name)
                   : 0;
    /* It has no token until `apm2 gateway rotate dev` makes one. */
    randombytes_buf(file.credential.b, sizeof(file.credential.b));
    json_t *terms = json_object();
    code = code != 0 ? code : caller_folder_add(&folder, &file, terms);
    json_decref(terms);
    return code;
}
