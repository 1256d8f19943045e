#include "services/cli/consortium/snapshot_objects.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"
#include "common/pure/schema/namespace_room.h"
#include "services/cli/cluster/reading.h"
#include "services/cli/submit/submitter.h"

/* The names in one question, which may double as JSON. */
#define NAMES_BYTES_MAX (3u * KIB)

static bool awaits_creator(const struct definition *definition, const char *state_name)
{
    const uint32_t state = definition_find_state(definition, log_text(state_name));

    for (uint32_t i = 0; state != DEFINITION_UNKNOWN && i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        if (step.is_creator_only && (step.from & DEFINITION_BIT(state)) != 0)
            return true;
    }
    return false;
}

static bool has_steps_of_creator(const struct definition *definition)
{
    for (uint32_t i = 0; i < definition_n_steps(definition); i++)
        if (definition_step(definition, i).is_creator_only)
            return true;
    return false;
}

static const char *keep(struct snapshot *snapshot, const char *text)
{
    json_t *copy = json_string(text);

    (void)json_array_append_new(snapshot->kept, copy);
    return json_string_value(copy);
}

/* `definition` is NULL for an object that an option names. */
static void take(struct snapshot *snapshot, const struct apm2_objects *objects,
                 const struct definition *definition)
{
    snapshot->objects = mem_resize(snapshot->objects, (snapshot->n_objects + objects->n + 1) *
                                                          sizeof(struct held_object));
    for (size_t i = 0; i < objects->n; i++) {
        const struct apm2_object *object = objects->list[i];
        if (definition != NULL &&
            (object->state == NULL || !awaits_creator(definition, object->state)))
            continue;
        struct held_object *held = &snapshot->objects[snapshot->n_objects++];
        *held = (struct held_object){.name = keep(snapshot, object->name),
                                     .member = "",
                                     .created = object->created_revision,
                                     .awaits_creator = definition != NULL};
        memcpy(held->creator.b, object->creator, sizeof(held->creator.b));
    }
}

static bool list(struct apm2_session *session, struct apm2_selection selection,
                 const struct definition *definition, struct snapshot *snapshot,
                 struct command_error *error)
{
    struct apm2_error_detail why;
    struct apm2_call *call = NULL;

    selection.size = sizeof(selection);
    selection.space = snapshot->space;
    selection.omits_values = true;
    const bool is_read = apm2_call_list(session, &selection, &call, &why) &&
                         apm2_call_wait(call, APM2_FOREVER) && apm2_call_result(call, &why);
    if (is_read)
        take(snapshot, apm2_call_objects(call), definition);
    else
        (void)command_fail_detail(error, &why);
    apm2_call_close(&call);
    return is_read;
}

/* Asks for the members of the objects from `*next` on that fit into one question. */
static bool read_members(const struct invocation *invocation, struct snapshot *snapshot,
                         size_t *next, struct command_error *error)
{
    json_t *names = json_array(), *answer = NULL;
    const size_t first = *next;

    for (size_t size = 0; *next < snapshot->n_objects && size < NAMES_BYTES_MAX &&
                          *next - first < CREATOR_LOOKUPS_MAX;
         ++*next) {
        (void)json_array_append_new(names, json_string(snapshot->objects[*next].name));
        size += strlen(snapshot->objects[*next].name);
    }
    json_t *args = json_pack("{s:s, s:o}", "namespace", snapshot->space, "resources", names);
    const struct reading reading = {.invocation = invocation, .request = {NULL, "creator", args}};
    const bool is_read = read_quietly(reading, &answer, error) == APM_OK;
    for (size_t i = first; is_read && i < *next; i++)
        snapshot->objects[i].member = keep(
            snapshot, json_text(json_object_get(answer, "members"), snapshot->objects[i].name));
    snapshot->is_confirmed &= !is_read || json_flag(answer, "confirmed");
    json_decref(answer);
    json_decref(args);
    return is_read;
}

/* From RULES_MEMBER_OBJECTS on, a member's new key takes over its objects. */
static bool may_strand(const struct charter *charter, const struct plan_options *options,
                       const struct snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->n_branches; i++) {
        const struct held *branch = &snapshot->branches[i];
        if (branch->is_live && branch->member[0] != 0 &&
            charter_member(charter, branch->member) == NULL)
            return true;
    }
    return snapshot->rules < RULES_MEMBER_OBJECTS && options->lost.n + options->stolen.n > 0;
}

static bool list_all(struct apm2_session *session, const struct plan_list *named, bool wants_all,
                     struct snapshot *snapshot, struct command_error *error)
{
    bool is_good = true;

    for (size_t i = 0; is_good && wants_all && i < snapshot->n_types; i++) {
        const struct held_type *type = &snapshot->types[i];
        is_good = !has_steps_of_creator(type->definition) ||
                  list(session, (struct apm2_selection){.prefix = type->prefix}, type->definition,
                       snapshot, error);
    }
    for (uint32_t i = 0; is_good && i < named->n; i++)
        is_good =
            list(session, (struct apm2_selection){.name = named->items[i]}, NULL, snapshot, error);
    return is_good;
}

enum apm_err snapshot_read_objects(const struct invocation *invocation,
                                   const struct charter *charter,
                                   const struct plan_options *options, struct snapshot *snapshot,
                                   struct command_error *ret_error)
{
    const bool wants_all = options->releases_objects || may_strand(charter, options, snapshot);
    struct read_session reading = {.session = NULL};
    struct invocation asking = *invocation;
    struct cluster cluster;

    if (!snapshot->is_joint || (!wants_all && options->objects.n == 0))
        return APM_OK;
    if (!snapshot->is_confirmed) /* as for the rest of the snapshot */
        asking.option[OPTION_trust_node] = "";
    bool is_good = cluster_open(&asking, &cluster, ret_error) == APM_OK &&
                   read_session_open_as_asked(&asking, &cluster, &reading, ret_error) == APM_OK &&
                   list_all(reading.session, &options->objects, wants_all, snapshot, ret_error);
    read_session_close(&reading);
    for (size_t next = 0;
         is_good && snapshot->rules >= RULES_MEMBER_OBJECTS && next < snapshot->n_objects;)
        is_good = read_members(&asking, snapshot, &next, ret_error);
    if (!is_good)
        snapshot->n_objects = 0;
    return is_good ? APM_OK : ret_error->err;
}
