#include "services/cli/ops/cluster/key_names.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/json/party_json.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/policy_json.h"
#include "common/pure/event/error_code.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/reading.h"

/* Consumes the arguments. nullptr: there is no answer. */
static json_t *read_about(const struct target *target, const char *verb, json_t *args)
{
    (void)json_object_update_new(args,
                                 json_pack("{s:s*, s:o*}", "namespace", target->space, "stale",
                                           target->is_stale ? json_true() : nullptr));
    return read_answer(target, verb, args, nullptr);
}

/* Consumes the answer, which may be nullptr. */
static json_t *names_in(json_t *answer)
{
    json_t *names = policy_names_of(answer);

    json_decref(answer);
    return names;
}

json_t *key_names_read(const struct target *target)
{
    return names_in(read_about(target, "key_names", json_object()));
}

static json_t *ask_in(struct key_namer *namer, const char *space, const char *verb, json_t *args)
{
    struct target asked = *namer->target;

    asked.space = space;
    asked.is_quiet = true; /* no notes about nodes that do not answer */
    if (namer->takes_one_node) {
        asked.is_stale = true;
        target_set_timeout(&asked, 1000);
    }
    json_t *answer = read_about(&asked, verb, args);
    namer->has_failed |= answer == nullptr;
    return answer;
}

/* The given names, or with `logins` those of these keys' logins. */
static json_t *read_space(struct key_namer *namer, const char *space, json_t *logins)
{
    return names_in(ask_in(namer, space, "key_names", json_pack("{s:O*}", "logins", logins)));
}

static const char *space_or_default(const struct key_namer *namer, const char *space)
{
    if (space == nullptr)
        space = namer->target->space;
    return space != nullptr ? space : NAMESPACE_KERNEL;
}

/* Adds a key to `unknown` when it is first met without a name. It then has the name null. */
static void note_key(struct key_namer *namer, const char *space, const char *key, json_t *unknown)
{
    if (strspn(key, "0123456789abcdef") != 2 * sizeof(struct key))
        return;
    if (namer->by_space == nullptr)
        namer->by_space = json_object();
    if (json_object_get(namer->by_space, space) == nullptr)
        (void)json_object_set_new(namer->by_space, space, read_space(namer, space, nullptr));
    json_t *names = json_object_get(namer->by_space, space);
    if (json_object_get(names, key) != nullptr)
        return;
    (void)json_object_set_new(names, key, json_null());
    (void)json_array_append_new(unknown, json_string(key));
}

static void look_up_logins(struct key_namer *namer, const char *space, json_t *unknown)
{
    if (json_array_size(unknown) > 0 && !namer->has_failed)
        (void)json_object_update_new(json_object_get(namer->by_space, space),
                                     read_space(namer, space, unknown));
    (void)json_array_clear(unknown);
}

void key_namer_prepare(struct key_namer *namer, const json_t *objects, const char *field)
{
    const char *space = space_or_default(namer, nullptr);
    json_t *unknown = json_array();

    for (size_t i = 0; i < json_array_size(objects); i++) {
        note_key(namer, space, json_text(json_array_get(objects, i), field), unknown);
        if (json_array_size(unknown) == LOGIN_LOOKUPS_MAX || i + 1 == json_array_size(objects))
            look_up_logins(namer, space, unknown);
    }
    json_decref(unknown);
}

static json_t *add_name(struct key_namer *namer, json_t *object, const char *field, const char *key)
{
    const char *space =
        space_or_default(namer, json_string_value(json_object_get(object, "namespace")));
    json_t *unknown = json_array();
    char member[ID_BYTES_MAX];

    note_key(namer, space, key, unknown);
    look_up_logins(namer, space, unknown);
    json_decref(unknown);
    (void)snprintf(member, sizeof(member), "%s_name", field);
    return policy_name_set(object, member, json_object_get(namer->by_space, space), key);
}

json_t *key_namer_add(struct key_namer *namer, json_t *object, const char *field)
{
    return add_name(namer, object, field, json_text(object, field));
}

void key_namer_add_to_record(struct key_namer *namer, json_t *record)
{
    const json_t *payload = json_object_get(json_object_get(record, "event"), "payload");

    (void)key_namer_add(namer, record, "actor");
    (void)add_name(namer, record, "subject", json_text(payload, "subject"));
}

/* An answer holds only for blocks up to its own. Under older rules it has no tenure. */
static const json_t *tenure_for(struct key_namer *namer, const char *space, const char *key,
                                uint64_t height)
{
    char *id = mem_printf("%s %s", space, key);

    if (namer->tenures == nullptr)
        namer->tenures = json_object();
    const json_t *known = json_object_get(namer->tenures, id);
    if (!namer->has_failed && (known == nullptr || (json_object_get(known, "tenure") != nullptr &&
                                                    json_u64(known, "height") < height)))
        (void)json_object_set_new(
            namer->tenures, id,
            ask_in(namer, space, "key_member", json_pack("{s:s, s:b}", "key", key, "tenure", 1)));
    known = json_object_get(namer->tenures, id);
    free(id);
    return json_u64(known, "height") >= height ? json_object_get(known, "tenure") : nullptr;
}

void key_namer_add_party(struct key_namer *namer, json_t *record)
{
    const char *space =
        space_or_default(namer, json_string_value(json_object_get(record, "namespace")));
    const uint64_t height = json_u64(record, "height");
    struct key key;

    if (json_object_get(record, "party") != nullptr ||
        !json_hex(json_object_get(record, "actor"), sizeof(key.b), key.b))
        return;
    /* The successor of such a key may have gone on to another member. */
    const bool is_former =
        error_code_of(json_text(record, "outcome")).outcome == OUTCOME_KEY_ROTATED_AWAY;
    const struct key_tenure tenure = tenure_of_json(
        is_former ? nullptr : tenure_for(namer, space, json_text(record, "actor"), height));
    const struct party party = party_of_tenure(&key, &tenure, height);
    (void)json_object_set_new(record, "party", party_json(&party));
}

void key_namer_release(struct key_namer *namer)
{
    json_decref(namer->by_space);
    json_decref(namer->tenures);
    namer->by_space = namer->tenures = nullptr;
    namer->has_failed = false;
}

/* ---- labels ---- */

struct shown_name {
    const json_t *name;  /* nullptr: none */
    const char *chooser; /* the member that gave it; "": none, or that of the party */
};

/* A login's name begins with its subject. Another name on its key is not that of the party. */
static struct shown_name name_in(const json_t *object, const char *prefix, const json_t *party)
{
    const char *login = json_text(party, "login");
    char field[ID_BYTES_MAX];

    (void)snprintf(field, sizeof(field), "%sname", prefix);
    const json_t *name = json_object_get(object, field);
    const char *text = json_text(object, field);
    if (!json_is_string(name) || (login[0] != 0 && (strncmp(text, login, strlen(login)) != 0 ||
                                                    strncmp(text + strlen(login), " (", 2) != 0)))
        return (struct shown_name){nullptr, ""};
    (void)snprintf(field, sizeof(field), "%sname_member", prefix);
    const char *chooser = json_text(object, field);
    return (struct shown_name){name,
                               strcmp(chooser, json_text(party, "member")) != 0 ? chooser : ""};
}

static struct shown_name name_of_field(const json_t *object, const char *field, const json_t *party)
{
    char prefix[ID_BYTES_MAX / 2];

    (void)snprintf(prefix, sizeof(prefix), "%s_", field);
    return name_in(object, prefix, party);
}

static struct key_label suffix_of(struct shown_name shown)
{
    char *quoted = json_is_string(shown.name) ? json_show(shown.name, 0) : nullptr;
    struct key_label label = {""};

    if (quoted != nullptr)
        (void)snprintf(label.text, sizeof(label.text), ", named %s%s%.32s", quoted,
                       shown.chooser[0] != 0 ? " by member " : "", shown.chooser);
    free(quoted);
    return label;
}

struct key_label key_label_suffix(const json_t *object, const char *field, const json_t *party)
{
    return suffix_of(name_of_field(object, field, party));
}

struct key_label key_label_given(const json_t *named)
{
    return suffix_of(name_in(named, "", nullptr));
}

/* Names and subjects have no parentheses, so they cannot imitate what follows them. */
static struct key_label label_of(const char *key, struct shown_name shown, const json_t *party,
                                 int n_digits)
{
    const char *member = json_text(party, "member"), *colon = member[0] != 0 ? ": " : "";
    char *quoted =
        json_show(shown.name != nullptr ? shown.name : json_object_get(party, "login"), 0);
    struct key_label label;

    if (quoted != nullptr)
        (void)snprintf(label.text, sizeof(label.text), "%.32s%s%.*s (%s%.12s%s%.32s)", member,
                       colon, (int)strlen(quoted) - 2, quoted + 1,
                       shown.name == nullptr ? "login " : "", key,
                       shown.chooser[0] != 0 ? ", named by " : "", shown.chooser);
    else
        (void)snprintf(label.text, sizeof(label.text), "%.32s%s%.*s", member, colon,
                       n_digits != 0 ? n_digits : 64, key);
    free(quoted);
    return label;
}

struct key_label key_label(const json_t *object, const char *field, const json_t *party,
                           int n_digits)
{
    return label_of(json_text(object, field), name_of_field(object, field, party), party, n_digits);
}

struct key_label key_label_of(const json_t *person)
{
    const json_t *party = json_object_get(person, "party");

    return label_of(json_text(person, "key"), name_in(person, "", party), party, 0);
}
