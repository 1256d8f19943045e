/* The part of planning that deals with objects. A type can reserve a step of its state machine for
 * the object's creator, such as withdrawing a request. An object is *stranded* if it waits for such
 * a step and no key can take it after the plan. This file finds those objects, and the others that
 * expelled members have *left behind*. With --release-objects it deletes both kinds. It also
 * deletes the objects that --end-object names. */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/object/object_edit.h"
#include "services/cli/ops/consortium/plan_steps.h"

/* Even with the longest names, 64 deletions fit into one act, and 1000 into one proposal. */
constexpr unsigned OBJECTS_OF_ACT_MAX = 64;
constexpr unsigned OBJECTS_RELEASED_MAX = 1000;

/* Returns a new set of the keys, in hex, that hold a capability after the plan. `--lost MEMBER`
 * says that the member has lost its key and has a new one in the file. Its branches (depth 1) then
 * move to the new key, so they do not count for the old one, while its workers keep theirs. */
static json_t *remaining_keys(const struct plan *plan)
{
    json_t *keys = json_object();

    for (size_t i = 0; i < plan->snapshot->n_capabilities; i++) {
        const struct snapshot_capability *capability = &plan->snapshot->capabilities[i];
        if (capability->is_live && !plan->fates[i].is_revoked &&
            (capability->depth > 1 || !plan_list_has(&plan->options->lost, capability->member)))
            plan_add_text(keys, "%s", key_hex(&capability->subject).text);
    }
    for (uint32_t i = 0; i < plan->file->n_grants; i++)
        plan_add_text(keys, "%s", key_hex(&plan->holders[i]).text);
    return keys;
}

/* If the object belongs to a member, that member's key can take the creator's steps until the
 * member is expelled. Otherwise only the creator can, and its key must be in `remaining`. */
static bool is_stranded(const struct plan *plan, const json_t *remaining,
                        const struct snapshot_object *object)
{
    if (!object->awaits_creator)
        return false;
    if (object->member[0] != 0)
        return plan_expels(plan, object->member);
    const struct key holder = snapshot_holder(plan->snapshot, &object->creator);
    return !json_flag(remaining, key_hex(&holder).text);
}

/* True with --release-objects if the object is charged to an expelled member. An object that is
 * bound to a lease is left alone: it ends with that lease, which may be another member's. */
static bool is_left_behind(const struct plan *plan, const struct snapshot_object *object)
{
    return plan->options->releases_objects && !object->has_lease &&
           plan_expels(plan, object->payer);
}

/* Adds the collected edits to the plan as one transaction, and empties the list. */
static void add_act(struct plan *plan, struct object_edits *edits)
{
    UNCLEARED uint8_t bytes[EVENT_BYTES_MAX];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    object_edits_write(edits, &writer);
    MUST(!writer.overflow);
    acts_add(&plan->acts, EVENT_ObjectsTransacted,
             &(union event_payload){.ObjectsTransacted = {.changes = span_of(bytes, writer.size)}});
    edits->n = 0;
}

/* An object may change while the plan is being signed, so each deletion follows a comparison that
 * skips it on failure (`skip = 1`). Normally the object's revision must be unchanged, because the
 * remaining members may be using it.
 *
 * Changes are ignored if --end-object names the object, or if it awaits its creator and belongs to
 * no member in the file. The comparison then checks only the revision of its creation, which spares
 * a new object of the same name. */
static void delete_objects(struct plan *plan)
{
    struct object_edits *edits = mem_new(1, sizeof(*edits));

    for (size_t i = 0; i < plan->snapshot->n_objects; i++) {
        const struct snapshot_object *object = &plan->snapshot->objects[i];
        if (plan->object_fates[i] != OBJECT_ENDS)
            continue;
        const bool ignores_changes =
            (object->awaits_creator && file_find_member(plan->file, object->member) == nullptr) ||
            plan_list_has(&plan->options->objects, object->name);
        edits->list[edits->n++] =
            (struct object_edit){.action = OBJECT_COMPARE,
                                 .name = log_text(object->name),
                                 .property = ignores_changes ? OBJECT_CREATED : OBJECT_REVISION,
                                 .relation = OBJECT_EQUAL,
                                 .number = ignores_changes ? object->created : object->revision,
                                 .skip = 1};
        edits->list[edits->n++] =
            (struct object_edit){.action = OBJECT_DELETE, .name = log_text(object->name)};
        if (edits->n == 2 * OBJECTS_OF_ACT_MAX)
            add_act(plan, edits);
    }
    if (edits->n > 0)
        add_act(plan, edits);
    free(edits);
}

static bool end_named(struct plan *plan, const char *name)
{
    for (size_t i = 0; i < plan->snapshot->n_objects; i++) {
        if (text_eq(plan->snapshot->objects[i].name, name)) {
            plan->object_fates[i] = OBJECT_ENDS;
            return true;
        }
    }
    return plan_refuse_option(plan, "--end-object", name, "no object has this name");
}

/* Sets the fate of each object that is stranded or left behind. With --release-objects, the first
 * OBJECTS_RELEASED_MAX of them are deleted. The rest get OBJECT_IS_STRANDED, which thus also marks
 * a left-behind object that has to wait for the next plan. */
static void set_fates(struct plan *plan)
{
    json_t *remaining = remaining_keys(plan);
    uint32_t n = 0;

    for (size_t i = 0; i < plan->snapshot->n_objects; i++)
        if (is_stranded(plan, remaining, &plan->snapshot->objects[i]) ||
            is_left_behind(plan, &plan->snapshot->objects[i]))
            plan->object_fates[i] = plan->options->releases_objects && n++ < OBJECTS_RELEASED_MAX
                                        ? OBJECT_ENDS
                                        : OBJECT_IS_STRANDED;
    if (n > OBJECTS_RELEASED_MAX)
        plan_add_text(plan->next_steps, "plan again, because one plan releases only %u objects",
                      OBJECTS_RELEASED_MAX);
    /* This advice is printed after "expels the member NAME", to which "its" refers. */
    if (json_object_size(plan->expelled) > 0 && !plan->options->releases_objects)
        plan_add_text(plan->next_steps,
                      "its objects and types stay; a plan with --release-objects frees their room");
    json_decref(remaining);
}

/* True if a grant of the file can put or remove observations below the prefix. */
static bool has_other_writer(const struct consortium_file *file, const char *prefix)
{
    for (uint32_t i = 0; i < file->n_grants; i++)
        if (prefixes_overlap(file->grants[i].terms.prefix, prefix) &&
            (terms_allow(&file->grants[i].terms, "observe/put") ||
             terms_allow(&file->grants[i].terms, "observe/remove")))
            return true;
    return false;
}

/* Tells the user how to remove an expelled member's observations. They are not in the ledger, so no
 * act can do it. Prefixes that the remaining grants can write to are omitted, because the removal
 * would hit their values too. */
static void advise_on_observations(struct plan *plan)
{
    for (size_t i = 0; i < plan->snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &plan->snapshot->branches[i];
        const char *prefix = branch->terms.prefix;
        if ((branch->is_live || plan->options->releases_objects) &&
            plan_expels(plan, branch->member) && terms_allow(&branch->terms, "observe/put") &&
            prefix[0] != 0 && !has_other_writer(plan->file, prefix))
            plan_add_text(
                plan->next_steps, "%s",
                advice(
                    "any observations below %s stay; to free them, let a later plan give one "
                    "member observe/remove for that prefix, and have it run `apm2 observe remove "
                    "--namespace %s --prefix PREFIX`",
                    prefix, plan->file->space)
                    .text);
    }
}

bool plan_objects(struct plan *plan)
{
    const struct plan_list *named = &plan->options->objects;

    set_fates(plan);
    advise_on_observations(plan);
    for (uint32_t i = 0; i < named->n; i++)
        if (!end_named(plan, named->items[i]))
            return false;
    delete_objects(plan);
    return true;
}
