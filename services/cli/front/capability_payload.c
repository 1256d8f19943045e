#include "services/cli/front/capability_payload.h"

#include "common/pure/event/rights.h"
#include "services/cli/front/ttl_limit.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/line/suggest.h"
#include "services/cli/ops/submit/actor_key.h"

static struct suggestion suggest_right(const char *name)
{
    struct suggestion best = {""};
    uint32_t best_distance = 3;

    for (uint32_t type = 0; type < EVENT_NONE; type++) {
        const struct event_info *info = event_info(event_right((enum event_type)type));
        char right[64];
        (void)snprintf(right, sizeof(right), "%s/%s", info->family,
                       strchr(name, '*') != nullptr && name[0] != '*' ? "*" : info->verb);
        uint32_t distance = edit_distance(name, right);
        if (distance > 0 && distance < best_distance) {
            best_distance = distance;
            (void)snprintf(best.text, sizeof(best.text), "; did you mean %s?", right);
        }
    }
    return best;
}

/* A right may be given before its event type exists, so a wrong name is not refused. */
static void warn_of_unknown(const char *name)
{
    const struct event_list list = {.n = 1, .items = {span_of(name, strlen(name))}};
    struct rights rights;

    if (strcmp(name, "observe/put") == 0 || strcmp(name, "observe/remove") == 0 ||
        strcmp(name, "observe/*") == 0)
        return; /* observations are no events */
    if (rights_parse(&list, &rights) && event_set_count(&rights.types) == 0)
        tell_note("note: no built-in event type needs the right %s%s", name,
                  suggest_right(name).text);
}

static json_t *rights_of(const struct invocation *invocation)
{
    json_t *rights = json_array();
    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        if (invocation->repeats[i].option != OPTION_right)
            continue;
        warn_of_unknown(invocation->repeats[i].value);
        (void)json_array_append_new(rights, json_string(invocation->repeats[i].value));
    }
    return rights;
}

enum apm_err capability_terms(const struct invocation *invocation, json_t **ret_payload,
                              struct command_error *ret_error)
{
    uint64_t ttl_ms = 0, leases_max = 0, actors_max = 0;
    enum apm_err err = parse_ms(invocation, OPTION_ttl, &ttl_ms, ret_error);
    if (err == APM_OK)
        err = parse_u64(invocation, OPTION_leases_max, (struct bounds){1, EVENT_ROOM_MAX},
                        &leases_max, ret_error);
    if (err == APM_OK)
        err = parse_u64(invocation, OPTION_actors_max, (struct bounds){1, EVENT_ROOM_MAX},
                        &actors_max, ret_error);
    if (err != APM_OK)
        return err;
    if (ttl_ms == 0 && has_option(invocation, OPTION_ttl))
        return command_fail(ret_error, APM_ERR_USAGE, "--ttl: must be above zero; %s",
                            invocation->command->options(OPTION_reset)
                                ? "to end it now, revoke it; for its parent's end, give --reset ttl"
                                : "without --ttl, a capability lasts as long as its parent");

    json_t *payload = json_pack("{s:o}", "rights", rights_of(invocation));
    if (ttl_ms > 0)
        (void)json_object_set_new(payload, "ttl_ms", json_integer((json_int_t)ttl_ms));
    if (leases_max > 0)
        (void)json_object_set_new(payload, "leases_max", json_integer((json_int_t)leases_max));
    if (actors_max > 0)
        (void)json_object_set_new(payload, "actors_max", json_integer((json_int_t)actors_max));
    *ret_payload = payload;
    return APM_OK;
}

enum apm_err capability_payload(const struct invocation *invocation, json_t **ret_payload,
                                struct grantee *ret_grantee, struct command_error *ret_error)
{
    char grantee[ACTOR_KEY_TEXT];
    json_t *payload = nullptr;
    if (!has_option(invocation, OPTION_grantee) || !has_option(invocation, OPTION_right)) {
        (void)command_fail(ret_error, APM_ERR_USAGE, "--grantee and --right are needed");
        command_hint(ret_error, "apm2 help %-s", invocation->command->words);
        return APM_ERR_USAGE;
    }
    enum apm_err err =
        actor_key_read_all(invocation->option[OPTION_grantee], "--grantee", ret_grantee, ret_error);
    if (err == APM_OK)
        err = capability_terms(invocation, &payload, ret_error);
    if (err != APM_OK)
        return err;
    actor_key_text(&ret_grantee->pair.public_key, grantee);
    (void)json_object_set_new(payload, "capability_id", json_string(invocation->args[0]));
    (void)json_object_set_new(payload, "subject", json_string(grantee));
    if (has_option(invocation, OPTION_prefix))
        (void)json_object_set_new(payload, "resource_prefix",
                                  json_string(parse_prefix(invocation)));
    *ret_payload = payload;
    return APM_OK;
}

void capability_reset(json_t *payload, const char *field)
{
    if (json_object_get(payload, "reset") == nullptr)
        (void)json_object_set_new(payload, "reset", json_array());
    json_t *fields = json_object_get(payload, "reset");
    for (size_t i = 0; i < json_array_size(fields); i++)
        if (strcmp(json_string_value(json_array_get(fields, i)), field) == 0)
            return;
    (void)json_array_append_new(fields, json_string(field));
}

enum apm_err capability_amendment(const struct invocation *invocation, const char *id,
                                  json_t **ret_payload, struct command_error *ret_error)
{
    const char *prefix = parse_prefix(invocation);
    json_t *payload = nullptr;
    uint64_t limit_ms = 0;

    if (ttl_limit_read(invocation, &limit_ms, ret_error) != APM_OK ||
        capability_terms(invocation, &payload, ret_error) != APM_OK)
        return ret_error->err;
    if (limit_ms != 0)
        (void)json_object_set_new(payload, "lease_ttl_max_ms", json_integer((json_int_t)limit_ms));
    (void)json_object_set_new(payload, "capability_id", json_string(id));
    if (!has_option(invocation, OPTION_right))
        (void)json_object_del(payload, "rights");
    if (prefix != nullptr)
        (void)json_object_set_new(payload, "resource_prefix", json_string(prefix));
    *ret_payload = payload;
    return APM_OK;
}
