#include "services/libapm2/watch/watch_options.h"

#include <stdio.h>

#include "common/pure/base/must.h"
#include "services/libapm2/cluster/build_objects.h"
#include "services/libapm2/lease/lease_event.h"

constexpr unsigned TIMEOUT_DEFAULT_MS = 30000;
constexpr unsigned LAG_DEFAULT_MS = 30000;
#define FROM_OLDEST "oldest"

static bool refuse(struct apm2_error_detail *ret_detail, const char *text)
{
    return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, text);
}

static bool read_names(const struct apm2_session *session, const struct apm2_watch_options *options,
                       struct subscription_plan *plan, struct apm2_error_detail *ret_detail)
{
    bool has_prefix = options->prefix != nullptr && options->prefix[0] != 0;
    const char *name = has_prefix ? options->prefix : options->resource;
    const struct apm2_lease_options like = {.space = options->space != nullptr ? options->space
                                                                               : session->space,
                                            .resource = name != nullptr ? name : "any",
                                            .holder = "any",
                                            .ttl_ms = 1};

    if (options->resource != nullptr && options->prefix != nullptr)
        return refuse(ret_detail, "watch either a resource or a prefix, not both");
    if (plan->kind != STREAM_CHANGES
            ? !space_name_check(like.space, ret_detail) ||
                  !object_name_check(like.resource, OBJECT_NAME_MAX, "a name or prefix", ret_detail)
            : !lease_options_check(session->engine, &like, ret_detail))
        return false;
    (void)snprintf(plan->space, sizeof(plan->space), "%s", like.space);
    (void)snprintf(plan->name, sizeof(plan->name), "%s", name != nullptr ? name : "");
    plan->is_prefix = options->resource == nullptr;
    return true;
}

static bool add_step(struct span name, struct subscription_plan *plan)
{
    if (plan->n_steps == SUBSCRIPTION_STEPS_MAX)
        return false;
    plan->steps[plan->n_steps++] = subscription_step_key(name);
    return true;
}

static bool read_types(const char *list, struct subscription_plan *plan,
                       struct apm2_error_detail *ret_detail)
{
    char text[200];

    for (const char *at = list; at != nullptr; at = *at == ',' ? at + 1 : nullptr) {
        size_t size = strcspn(at, ",");
        enum event_type type = event_type_of(span_of(at, size));
        if (type == EVENT_NONE && !step_name_is_valid(span_of(at, size))) {
            (void)snprintf(text, sizeof(text),
                           "no event type is named \"%.*s\"; `apm2 schema list` shows the names, "
                           "such as LeaseIssued",
                           (int)min_u64(size, ID_BYTES_MAX), at);
            make_printable(text);
            return refuse(ret_detail, text);
        }
        if (type == EVENT_NONE && !add_step(span_of(at, size), plan))
            return refuse(ret_detail, "a watch can name at most 64 steps of types");
        event_set_add(&plan->types, type);
        at += size;
    }
    return true;
}

/* A revision is a token plus one. */
static void begin_at_revision(struct subscription_plan *place)
{
    place->from.next -= place->from.next > 0;
    place->start = START_AT_TOKEN;
}

static bool read_from(const struct apm2_session *session, const char *from, struct watch_plan *plan,
                      struct apm2_error_detail *ret_detail)
{
    struct subscription_plan *place = &plan->subscription;

    (void)snprintf(plan->from.text, sizeof(plan->from.text), "%s", from);
    plan->is_from_now = strcmp(from, WATCH_FROM_NOW) == 0;
    place->skips_pruned = plan->is_from_now ? plan->n_before > 0 : strcmp(from, FROM_OLDEST) == 0;
    if (plan->is_from_now || place->skips_pruned)
        return true;
    const bool by_number = place->kind != STREAM_OBJECTS &&
                           strncmp(from, ERAS_NUMBER_PREFIX, strlen(ERAS_NUMBER_PREFIX)) == 0;
    switch (stream_cursor_read(by_number ? from + strlen(ERAS_NUMBER_PREFIX) : from,
                               &session->engine->cluster->genesis->chain, place->space,
                               &place->from)) {
    case CURSOR_OK:
        place->start = START_AT_CURSOR;
        return true;
    case CURSOR_NUMBER:
        if (place->kind == STREAM_OBJECTS)
            begin_at_revision(place);
        else
            place->start = by_number ? START_AT_RECORD : START_AT_NUMBER;
        return true;
    case CURSOR_MALFORMED:
        break;
    case CURSOR_FOREIGN:
        return refuse(ret_detail, "the cursor is damaged, or of another cluster or namespace");
    }
    return refuse(ret_detail, "where to begin must be a cursor as an item gave it, a record's "
                              "number or a revision, \"oldest\" or \"now\"");
}

bool watch_options_read(const struct apm2_session *session, const struct apm2_watch_options *given,
                        enum stream_kind kind, struct watch_plan *ret_plan,
                        struct apm2_error_detail *ret_detail)
{
    if (given == nullptr || given->size < sizeof(*given))
        return refuse(ret_detail, "options: set `size` to sizeof(struct apm2_watch_options)");
    if (kind == STREAM_CHANGES && (given->types != nullptr || given->n_before != 0 ||
                                   given->ends_at_newest || given->is_stale))
        return refuse(ret_detail,
                      "types, n_before, ends_at_newest and is_stale are only for records");
    bool is_from_now = given->from == nullptr || strcmp(given->from, WATCH_FROM_NOW) == 0;
    if (kind == STREAM_OBJECTS && (given->types != nullptr || given->n_before != 0 ||
                                   (is_from_now && (given->ends_at_newest || given->is_stale))))
        return refuse(ret_detail, "types and n_before are only for records, and a watch of objects "
                                  "that is stale or ends at the newest cannot begin now");
    struct watch_plan plan = {
        .subscription = {.kind = kind,
                         .end = UINT64_MAX,
                         .lag_max_ms = given->lag_max_ms != 0 ? given->lag_max_ms : LAG_DEFAULT_MS},
        .ends_at_newest = given->ends_at_newest,
        .is_stale = given->is_stale,
        .n_before = given->n_before,
        .timeout_ms = given->timeout_ms != 0 ? given->timeout_ms : TIMEOUT_DEFAULT_MS,
        .has_default_timeout = given->timeout_ms == 0,
        .silence_max_ms = given->silence_max_ms != 0 ? given->silence_max_ms : APM2_FOREVER,
    };

    if (!read_names(session, given, &plan.subscription, ret_detail) ||
        !read_types(given->types, &plan.subscription, ret_detail) ||
        !read_from(session, given->from != nullptr ? given->from : WATCH_FROM_NOW, &plan,
                   ret_detail))
        return false;
    *ret_plan = plan;
    return true;
}

/* Validators judge a stream by the beginning that its names share, or else by each of its keys. So
 * the loss of one prefix ends the watch, and it must not take other watches with it. */
void watch_options_narrow(struct watch_plan *plan, struct apm2_prefixes prefixes)
{
    struct subscription_plan *of = &plan->subscription;

    MUST(!plan->is_from_now && prefixes.n > 0 && prefixes.n <= STREAM_KEYS_MAX);
    struct span shared = span_of_text(prefixes.list[0]);
    for (uint32_t i = 1; i < prefixes.n; i++)
        while (!span_begins_with(span_of_text(prefixes.list[i]), shared))
            shared.size--;
    (void)snprintf(of->name, sizeof(of->name), "%.*s", (int)shared.size, prefixes.list[0]);
    of->prefixes = prefixes.list;
    of->n_prefixes = prefixes.n;
    of->is_apart = true;
}
