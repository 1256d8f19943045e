/* Lists the objects that a plan needs from the validators, and then asks which member each of them
 * belongs to. */
#include "services/cli/ops/consortium/snapshot_objects.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/schema/namespace_room.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/consortium/plan_steps.h"

/* The limit for the names in one query. Escaping them as JSON may double their size. */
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

    (void)json_array_append_new(snapshot->texts, copy);
    return json_string_value(copy);
}

/* The objects from several lists, without duplicates. */
struct collection {
    struct apm2_session *session;
    struct snapshot *snapshot;
    json_t *names; /* a set */
    struct command_error *error;
};

static bool waits_for_creator(const struct snapshot *snapshot, const struct apm2_object *object)
{
    for (size_t i = 0; object->state != nullptr && i < snapshot->n_types; i++)
        if (prefix_covers(snapshot->types[i].prefix, object->name))
            return awaits_creator(snapshot->types[i].definition, object->state);
    return false;
}

static void take(const struct collection *collection, const struct apm2_objects *objects,
                 bool takes_all)
{
    struct snapshot *snapshot = collection->snapshot;

    snapshot->objects = mem_resize(snapshot->objects, (snapshot->n_objects + objects->n + 1) *
                                                          sizeof(struct snapshot_object));
    for (size_t i = 0; i < objects->n; i++) {
        const struct apm2_object *object = objects->list[i];
        const bool waits = waits_for_creator(snapshot, object);
        if ((!waits && !takes_all) || json_flag(collection->names, object->name))
            continue;
        json_set(collection->names, object->name, json_true());
        struct snapshot_object *copy = &snapshot->objects[snapshot->n_objects++];
        *copy = (struct snapshot_object){.name = keep(snapshot, object->name),
                                         .member = "",
                                         .payer = "",
                                         .revision = object->revision,
                                         .has_lease = object->lease != nullptr,
                                         .created = object->created_revision,
                                         .awaits_creator = waits};
        memcpy(copy->creator.b, object->creator, sizeof(copy->creator.b));
    }
}

static bool list(const struct collection *collection, struct apm2_selection selection,
                 bool takes_all)
{
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    selection.size = sizeof(selection);
    selection.space = collection->snapshot->space;
    selection.omits_values = true;
    const bool is_read = apm2_call_list(collection->session, &selection, &call, &why) &&
                         apm2_call_wait(call, APM2_FOREVER) && apm2_call_result(call, &why);
    const bool is_denied =
        !is_read && collection->snapshot->is_partial && apm_err_named(why.error) == APM_ERR_DENIED;
    /* A prefix that the key may not read is skipped, and the plan warns that its lists are
     * incomplete. But objects that are to be deleted have to be known. */
    const bool is_hidden = is_denied && !takes_all;
    if (is_read)
        take(collection, apm2_call_objects(call), takes_all);
    else if (!is_hidden)
        (void)command_fail_detail(collection->error, &why);
    if (is_denied && !is_hidden)
        command_hint(collection->error, PLAN_FULL_VIEW_HINT);
    apm2_call_close(&call);
    return is_read || is_hidden;
}

/* Asks for the members and payers of as many objects from `*next` on as fit into one query. */
static bool read_members(const struct target *target, struct snapshot *snapshot, size_t *next,
                         struct command_error *error)
{
    json_t *names = json_array();
    const size_t first = *next;

    for (size_t size = 0; *next < snapshot->n_objects && size < NAMES_BYTES_MAX &&
                          *next - first < CREATOR_LOOKUPS_MAX;
         ++*next) {
        (void)json_array_append_new(names, json_string(snapshot->objects[*next].name));
        size += strlen(snapshot->objects[*next].name);
    }
    json_t *args = json_pack("{s:s, s:o, s:b}", "namespace", snapshot->space, "resources", names,
                             "payers", true);
    json_t *answer = read_answer(target, "creator", args, error);
    const bool is_read = answer != nullptr;
    for (size_t i = first; is_read && i < *next; i++) {
        struct snapshot_object *object = &snapshot->objects[i];
        object->member =
            keep(snapshot, json_text(json_object_get(answer, "members"), object->name));
        object->payer = keep(snapshot, json_text(json_object_get(answer, "payers"), object->name));
    }
    snapshot->is_confirmed &= !is_read || json_flag(answer, "confirmed");
    json_decref(answer);
    return is_read;
}

static bool is_of_expelled(const struct consortium_file *file,
                           const struct snapshot_capability *branch)
{
    return branch->member[0] != 0 && file_find_member(file, branch->member) == nullptr;
}

/* Only an expulsion can strand objects, because a member's new key takes over its objects. */
static bool may_strand(const struct consortium_file *file, const struct snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &snapshot->branches[i];
        if (branch->is_live && is_of_expelled(file, branch))
            return true;
    }
    return false;
}

/* Everything that a member has stored lies below the prefixes of its grants. Those are listed only
 * for --release-objects, so that an expulsion does not need the right to read private prefixes. */
static bool list_all(const struct collection *collection, const struct consortium_file *file,
                     const struct plan_options *options, bool wants_all)
{
    const struct snapshot *snapshot = collection->snapshot;
    const struct plan_list *named = &options->objects;
    bool is_good = true;

    for (size_t i = 0; is_good && options->releases_objects && i < snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &snapshot->branches[i];
        is_good = !is_of_expelled(file, branch) || terms_are_seat(&branch->terms) ||
                  list(collection, (struct apm2_selection){.prefix = branch->terms.prefix}, true);
    }
    for (size_t i = 0; is_good && wants_all && i < snapshot->n_types; i++) {
        const struct snapshot_type *type = &snapshot->types[i];
        is_good = !has_steps_of_creator(type->definition) ||
                  list(collection, (struct apm2_selection){.prefix = type->prefix},
                       options->releases_objects);
    }
    for (uint32_t i = 0; is_good && i < named->n; i++)
        is_good = list(collection, (struct apm2_selection){.name = named->items[i]}, true);
    return is_good;
}

enum apm_err snapshot_read_objects(const struct target *target, const struct consortium_file *file,
                                   const struct plan_options *options, struct snapshot *snapshot,
                                   struct command_error *ret_error)
{
    const bool wants_all = options->releases_objects || may_strand(file, snapshot);
    struct session *reading = nullptr;
    struct target asking = *target;

    if (!snapshot->is_joint || (!wants_all && options->objects.n == 0))
        return APM_OK;
    if (!snapshot->is_confirmed) /* as for the rest of the snapshot */
        asking.trusts_node = true;
    json_t *names = json_object();
    bool is_good = session_open_as_asked(&asking, &reading, ret_error) == APM_OK &&
                   list_all(&(struct collection){reading->library, snapshot, names, ret_error},
                            file, options, wants_all);
    json_decref(names);
    for (size_t next = 0; is_good && next < snapshot->n_objects;)
        is_good = read_members(&asking, snapshot, &next, ret_error);
    if (!is_good)
        snapshot->n_objects = 0;
    return is_good ? APM_OK : ret_error->err;
}
