#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/keys/caller_file.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/login/login_exchange.h"
#include "services/cli/ops/login/login_run.h"
#include "services/cli/ops/login/login_start.h"
#include "services/cli/output/output_json.h"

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

/* The lines for `eval`. */
static void print_exports(const struct login_folder *folder, const json_t *login)
{
    json_t *variables = login_environment(folder, login);

    (void)printf("unset " OTHER_KEY_VARIABLE ";\n");
    for (void *at = json_object_iter(variables); at != nullptr;
         at = json_object_iter_next(variables, at)) {
        char word[4 * PATH_MAX + 3];
        MUST(advice_quote(json_string_value(json_object_iter_value(at)), word, sizeof(word)) <
             sizeof(word));
        (void)printf("export %s=%s;\n", json_object_iter_key(at), word);
    }
    json_decref(variables);
}

static int hand_over(const struct invocation *invocation, struct login_wish *wish,
                     const struct login_folder *folder, json_t *login)
{

    if (!say_is_json(invocation))
        announce(login);
    else if (invocation->program != nullptr)
        json_show_line(login, stderr, JSON_COMPACT);
    if (invocation->program != nullptr)
        return login_run(wish, folder, login, say_not_run);
    if (say_is_json(invocation))
        output_json(login);
    else
        print_exports(folder, login);
    return 0;
}

int cmd_login(const struct invocation *invocation)
{
    struct login_request request = {.urls = positionals(invocation),
                                    .authority = invocation->option[OPTION_cacert],
                                    .audience = invocation->option[OPTION_audience],
                                    .caller = invocation->option[OPTION_caller],
                                    .token_file = invocation->option[OPTION_token_file],
                                    .program = invocation->program};
    struct login_wish wish = {};
    struct command_error error = {0};
    struct login_folder folder;
    json_t *login = nullptr;

    if (parse_ms(invocation, OPTION_ttl, &request.ttl_ms, &error) == APM_OK &&
        has_option(invocation, OPTION_ttl) &&
        (request.ttl_ms == 0 || request.ttl_ms > EVENT_TTL_MAX_MS))
        (void)command_fail(&error, APM_ERR_USAGE,
                           "--ttl: give the time that the job needs, as in 15m");
    if (error.err == APM_OK)
        login = login_start(&invocation->target, &request, &wish, &folder, &error);
    const int code = login != nullptr ? hand_over(invocation, &wish, &folder, login)
                                      : say_error(invocation, &error);
    login_wish_release(&wish);
    json_decref(login);
    /* `eval "$(apm2 login)"` would otherwise succeed, and the job would go on with another key. */
    if (error.err != APM_OK && invocation->program == nullptr && !say_is_json(invocation) &&
        isatty(STDOUT_FILENO) == 0)
        (void)printf("(exit %d)\n", code);
    return code;
}
