/* Trades a job's OIDC token for a short capability on a fresh key. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/keys/caller_file.h"
#include "common/platform/net/http_client.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "common/pure/event/event.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/login/id_token.h"
#include "services/cli/login/login_exchange.h"
#include "services/cli/login/login_run.h"
#include "services/cli/output/output_json.h"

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

static enum apm_err read_urls(const struct invocation *invocation, json_t *urls,
                              struct command_error *error)
{
    const char *listed = getenv("APM2_GATEWAY");

    for (uint32_t i = 0; i < invocation->n_args; i++)
        add_urls(invocation->args[i], urls);
    if (invocation->n_args == 0 && listed != nullptr)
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

static enum apm_err read_wish(const struct invocation *invocation, struct login_wish *wish,
                              struct command_error *error)
{
    const char *authority = invocation->option[OPTION_cacert],
               *audience = invocation->option[OPTION_audience];
    struct cluster cluster;

    wish->timeout_ms = target_timeout(&invocation->target, TIMEOUT_MS);
    if (read_urls(invocation, wish->urls, error) != APM_OK ||
        parse_ms(invocation, OPTION_ttl, &wish->ttl_ms, error) != APM_OK ||
        (authority != nullptr && read_text(authority, &wish->authority, error) != APM_OK))
        return error->err;
    if (has_option(invocation, OPTION_ttl) &&
        (wish->ttl_ms == 0 || wish->ttl_ms > EVENT_TTL_MAX_MS))
        return command_fail(error, APM_ERR_USAGE,
                            "--ttl: give the time that the job needs, as in 15m");
    if (names_cluster(&invocation->target) &&
        (cluster_open(&invocation->target, &cluster, error) != APM_OK ||
         known_members_read(&cluster, &wish->known, error) != APM_OK ||
         read_text(cluster.genesis, &wish->genesis, error) != APM_OK))
        return error->err;
    wish->audience =
        audience != nullptr ? audience : json_string_value(json_array_get(wish->urls, 0));
    return id_token_caller(invocation, &wish->caller, error);
}

static void print_time(const char *before, uint64_t ms)
{
    const unsigned long long seconds = (ms + 500) / 1000;

    (void)fprintf(stderr, "%s%llu %s", before, seconds < 120 ? seconds : (seconds + 30) / 60,
                  seconds < 120 ? "s" : "min");
}

static void print_prefixes(const json_t *login)
{
    const json_t *grants = json_object_get(login, "grants");
    const size_t n = json_array_size(grants);

    (void)fprintf(stderr, ", with the prefix%s", n > 1 ? "es" : "");
    for (size_t i = 0; i < n; i++) {
        const json_t *prefix = json_object_get(json_array_get(grants, i), "prefix");
        char *shown = json_show(prefix != nullptr ? prefix : json_null(), 0);
        (void)fprintf(stderr, "%s %s", i > 0 ? "," : "", shown);
        free(shown);
    }
}

static void announce(const json_t *login)
{
    char *identity = json_show(json_object_get(login, "identity"), 0);
    const char *caller = json_text(login, "caller");

    (void)fprintf(stderr, "apm2: logged in as %s (%.12s)", identity,
                  json_text(login, "public_key"));
    print_time(" for ", minus_u64(json_u64(login, "expires_ms"), clock_wall_ms()));
    if (json_u64(login, "life_ms") != 0)
        print_time(", with extensions up to ", json_u64(login, "life_ms"));
    if (caller_name_is_valid(caller))
        (void)fprintf(stderr, ", through the caller %s", caller);
    print_prefixes(login);
    (void)fputc('\n', stderr);
    free(identity);
}

static int hand_over(struct login_wish *wish, const struct login_folder *folder, json_t *login)
{
    const struct invocation *invocation = wish->invocation;

    (void)json_object_set_new(login, "environment", login_environment(folder, login));
    if (!say_is_json(invocation))
        announce(login);
    else if (invocation->program != nullptr)
        json_show_line(login, stderr, JSON_COMPACT);
    if (invocation->program != nullptr)
        return login_run(wish, folder, login);
    if (say_is_json(invocation))
        output_json(login);
    else
        login_print_exports(folder, login);
    return 0;
}

int cmd_login(const struct invocation *invocation)
{
    struct login_wish wish = {invocation, .urls = json_array()};
    struct command_error error = {0};
    struct login_folder folder;
    json_t *login = nullptr;

    if (read_wish(invocation, &wish, &error) == APM_OK &&
        login_folder_make(&folder, &error) == APM_OK &&
        login_exchange(&wish, &folder, &login, &error) != APM_OK)
        login_folder_remove(&folder);
    const int code =
        login != nullptr ? hand_over(&wish, &folder, login) : say_error(invocation, &error);
    json_decref(wish.urls);
    free(wish.token);
    free(wish.authority);
    free(wish.genesis);
    known_members_destroy(&wish.known);
    json_decref(login);
    /* `eval "$(apm2 login)"` would otherwise succeed, and the job would go on with another key. */
    if (error.err != APM_OK && invocation->program == nullptr && !say_is_json(invocation) &&
        isatty(STDOUT_FILENO) == 0)
        (void)printf("(exit %d)\n", code);
    return code;
}
