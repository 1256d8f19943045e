/* Lists the objects that a plan needs, and then asks for each of them which member it belongs to
 * and which member it is charged to.
 *
 * A type is a state machine, and can reserve a step for the object's creator. An object *waits
 * for its creator* if such a step starts from its current state. */
#include "services/cli/ops/consortium/snapshot_objects.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/schema/namespace_room.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/consortium/plan_steps.h"

/* One query stops taking object names once they have this many bytes. Escaping them as JSON may
 * double their size. */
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

/* Returns a copy of the text that lives as long as the snapshot. */
static const char *keep_text(struct snapshot *snapshot, const char *text)
{
    json_t *copy = json_string(text);

    (void)json_array_append_new(snapshot->texts, copy);
    return json_string_value(copy);
}

/* The state for gathering the results of several listings into the snapshot, without duplicates. */
struct collection {
    struct apm2_session *session;
    struct snapshot *snapshot;
    json_t *names; /* the set of the object names that the snapshot already has */
    struct command_error *error;
};

static bool waits_for_creator(const struct snapshot *snapshot, const struct apm2_object *object)
{
    for (size_t i = 0; object->state != nullptr && i < snapshot->n_types; i++)
        if (prefix_covers(snapshot->types[i].prefix, object->name))
            return awaits_creator(snapshot->types[i].definition, object->state);
    return false;
}

/* Copies into the snapshot the objects that wait for their creator, or with `keeps_all` every
 * object. */
static void add_objects(const struct collection *collection, const struct apm2_objects *objects,
                        bool keeps_all)
{
    struct snapshot *snapshot = collection->snapshot;

    snapshot->objects = mem_resize(snapshot->objects, (snapshot->n_objects + objects->n + 1) *
                                                          sizeof(struct snapshot_object));
    for (size_t i = 0; i < objects->n; i++) {
        const struct apm2_object *object = objects->list[i];
        const bool waits = waits_for_creator(snapshot, object);
        if ((!waits && !keeps_all) || json_flag(collection->names, object->name))
            continue;
        json_set(collection->names, object->name, json_true());
        struct snapshot_object *copy = &snapshot->objects[snapshot->n_objects++];
        *copy = (struct snapshot_object){.name = keep_text(snapshot, object->name),
                                         .member = "",
                                         .payer = "",
                                         .revision = object->revision,
                                         .has_lease = object->lease != nullptr,
                                         .created = object->created_revision,
                                         .awaits_creator = waits};
        memcpy(copy->creator.b, object->creator, sizeof(copy->creator.b));
    }
}

/* Lists the selected objects, and passes them to add_objects. Returns false with the error filled
 * in. */
static bool list(const struct collection *collection, struct apm2_selection selection,
                 bool keeps_all)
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
    /* If the key may not read the prefix, the listing is skipped, and plan_reads.c warns that the
     * plan's lists are incomplete. With `keeps_all` the objects are to be deleted, so that is an
     * error. */
    const bool is_hidden = is_denied && !keeps_all;
    if (is_read)
        add_objects(collection, apm2_call_objects(call), keeps_all);
    else if (!is_hidden)
        (void)command_fail_detail(collection->error, &why);
    if (is_denied && !is_hidden)
        command_hint(collection->error, PLAN_FULL_VIEW_HINT);
    apm2_call_close(&call);
    return is_read || is_hidden;
}

/* Fills in `member` and `payer` for as many objects from index `*next` on as fit into one query,
 * and advances `*next` past them. */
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
            keep_text(snapshot, json_text(json_object_get(answer, "members"), object->name));
        object->payer =
            keep_text(snapshot, json_text(json_object_get(answer, "payers"), object->name));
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

/* True if the file expels a member. Nothing else strands objects, because a member's new key takes
 * over the objects of its old one. */
static bool may_strand(const struct consortium_file *file, const struct snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &snapshot->branches[i];
        if (branch->is_live && is_of_expelled(file, branch))
            return true;
    }
    return false;
}

/* Makes three kinds of listing. First come the prefixes of expelled members' branches, below which
 * lies all that they have stored. These are listed only for --release-objects, so that a plain
 * expulsion needs no right to read private prefixes. With `lists_types`, the types that have steps
 * for the creator follow. Last come the names from --end-object. */
static bool list_all(const struct collection *collection, const struct consortium_file *file,
                     const struct plan_options *options, bool lists_types)
{
    const struct snapshot *snapshot = collection->snapshot;
    const struct plan_list *named = &options->objects;
    bool is_good = true;

    for (size_t i = 0; is_good && options->releases_objects && i < snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &snapshot->branches[i];
        is_good = !is_of_expelled(file, branch) || terms_are_seat(&branch->terms) ||
                  list(collection, (struct apm2_selection){.prefix = branch->terms.prefix}, true);
    }
    for (size_t i = 0; is_good && lists_types && i < snapshot->n_types; i++) {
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
    const bool lists_types = options->releases_objects || may_strand(file, snapshot);
    struct session *reading = nullptr;
    struct target asking = *target;

    if (!snapshot->is_joint || (!lists_types && options->objects.n == 0))
        return APM_OK;
    /* If the rest of the snapshot is one node's word, the objects need no confirmation either. */
    if (!snapshot->is_confirmed)
        asking.trusts_node = true;
    json_t *names = json_object();
    bool is_good = session_open_as_asked(&asking, &reading, ret_error) == APM_OK &&
                   list_all(&(struct collection){reading->library, snapshot, names, ret_error},
                            file, options, lists_types);
    json_decref(names);
    for (size_t next = 0; is_good && next < snapshot->n_objects;)
        is_good = read_members(&asking, snapshot, &next, ret_error);
    if (!is_good)
        snapshot->n_objects = 0;
    return is_good ? APM_OK : ret_error->err;
}
