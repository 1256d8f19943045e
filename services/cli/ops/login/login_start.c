#include "services/cli/ops/login/login_start.h"

#include <stdlib.h>

#include "common/platform/net/http_client.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/login/id_token.h"
#include "services/cli/ops/login/login_run.h"

constexpr unsigned TIMEOUT_MS = 30000;
static void add_urls(const char *list, json_t *urls)
{
    for (list += strspn(list, ", "); *list != 0; list += strspn(list, ", ")) {
        const size_t size = strcspn(list, ", ");
        (void)json_array_append_new(urls,
                                    json_stringn_nocheck(list, size - (list[size - 1] == '/')));
        list += size;
    }
}

static enum apm_err read_urls(struct word_list given, json_t *urls, struct command_error *error)
{
    const char *listed = getenv("APM2_GATEWAY");

    for (uint32_t i = 0; i < given.n; i++)
        add_urls(given.list[i], urls);
    if (given.n == 0 && listed != nullptr)
        add_urls(listed, urls);
    if (json_array_size(urls) == 0)
        return command_fail(error, APM_ERR_USAGE, "give a gateway's URL, or set APM2_GATEWAY");
    for (size_t i = 0; i < json_array_size(urls); i++)
        if (!http_url_is_safe(json_string_value(json_array_get(urls, i))))
            return command_fail(error, APM_ERR_USAGE,
                                "a gateway's URL begins with https://, or on loopback with "
                                "http://, and a command follows after --");
    return APM_OK;
}

static enum apm_err read_text(const char *path, char **ret_text, struct command_error *error)
{
    struct buf content;
    const enum apm_err err = file_read(path, JSON_BYTES_MAX, &content);

    if (err != APM_OK)
        return command_fail(error, err, "cannot read %s: %s", file_name_shown(path),
                            apm_err_text(err));
    *ret_text = mem_strdup(buf_str(&content));
    buf_release(&content);
    return APM_OK;
}

/* The variable may be left over from an earlier login in the same shell. */
static bool names_cluster(const struct target *target)
{
    const char *named = getenv("APM2_CLUSTER");

    return target->cluster != nullptr ||
           (named != nullptr && named[0] != 0 && !login_folder_is_gone(named));
}

static enum apm_err complete(const struct login_request *request, struct login_wish *wish,
                             struct command_error *error)
{
    struct cluster cluster;

    if (read_urls(request->urls, wish->urls, error) != APM_OK ||
        (request->authority != nullptr &&
         read_text(request->authority, &wish->authority, error) != APM_OK))
        return error->err;
    if (names_cluster(wish->target) &&
        (cluster_open(wish->target, &cluster, error) != APM_OK ||
         known_members_read(&cluster, &wish->known, error) != APM_OK ||
         read_text(cluster.genesis, &wish->genesis, error) != APM_OK))
        return error->err;
    wish->audience = request->audience != nullptr
                         ? request->audience
                         : json_string_value(json_array_get(wish->urls, 0));
    return id_token_caller(request->caller, &wish->caller, error);
}

json_t *login_start(const struct target *target, const struct login_request *request,
                    struct login_wish *ret_wish, struct login_folder *ret_folder,
                    struct command_error *ret_error)
{
    *ret_wish = (struct login_wish){
        target,       request->token_file,       request->program,
        json_array(), .ttl_ms = request->ttl_ms, .timeout_ms = target_timeout(target, TIMEOUT_MS)};
    if (complete(request, ret_wish, ret_error) != APM_OK ||
        login_folder_make(ret_folder, ret_error) != APM_OK)
        return nullptr;
    json_t *login = nullptr;
    if (login_exchange(ret_wish, ret_folder, &login, ret_error) == APM_OK)
        (void)json_object_set_new(login, "environment", login_environment(ret_folder, login));
    else
        login_folder_remove(ret_folder);
    return login;
}

void login_wish_release(struct login_wish *wish)
{
    json_decref(wish->urls);
    free(wish->token);
    free(wish->authority);
    free(wish->genesis);
    known_members_destroy(&wish->known);
}
