/* Turns a finished plan into the JSON and the text that `apm2 namespace plan` shows. */
#include "services/cli/front/plan_report.h"

#include "services/cli/front/acts_text.h"
#include "services/cli/front/effects.h"
#include "services/cli/ops/consortium/plan_steps.h"

static json_t *list_of(json_t *set)
{
    json_t *list = json_array();

    for (void *at = json_object_iter(set); at != nullptr; at = json_object_iter_next(set, at))
        (void)json_array_append_new(list, json_string(json_object_iter_key(at)));
    return list;
}

static json_t *ending_capabilities(const struct plan *plan)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < plan->snapshot->n_capabilities; i++) {
        const struct snapshot_capability *capability = &plan->snapshot->capabilities[i];
        if (capability->is_live && plan->fates[i].is_revoked &&
            plan->forecast.predictions[i].fit != TERMS_EMPTY) /* effects_add lists those */
            (void)json_array_append_new(rows,
                                        effects_capability_row(capability, plan->fates[i].member));
    }
    return rows;
}

/* True if the lease was taken with a former root key, or below a grant that the file does not
 * have. */
static bool is_left_over(const struct plan *plan, const struct snapshot_capability *payer)
{
    return payer != nullptr && (payer->depth == 0 || plan_fate(plan, payer)->is_revoked ||
                                (payer->branch != nullptr && !payer->branch->is_live));
}

static json_t *list_leases(const struct plan *plan, bool wants_ending)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < plan->snapshot->n_leases; i++) {
        const struct snapshot_lease *lease = &plan->snapshot->leases[i];
        if (plan->lease_ends[i] == wants_ending &&
            (wants_ending || is_left_over(plan, lease->payer)))
            (void)json_array_append_new(rows, effects_lease_row(lease));
    }
    return rows;
}

static json_t *list_objects(const struct plan *plan, enum object_fate fate)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < plan->snapshot->n_objects; i++) {
        const struct snapshot_object *object = &plan->snapshot->objects[i];
        if (plan->object_fates[i] != fate)
            continue;
        /* Only a typed object has a creator. Any other is listed under the member that pays for
         * it. */
        const bool has_creator = !key_is_zero(&object->creator);
        (void)json_array_append_new(
            rows, json_pack("{s:s, s:s, s:s}", "name", object->name, "member",
                            has_creator ? object->member : object->payer, "creator",
                            has_creator ? key_hex(&object->creator).text : ""));
    }
    return rows;
}

json_t *plan_json(const struct plan *plan)
{
    json_t *json = json_pack(
        "{s:s, s:b, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "namespace", plan->file->space,
        "joint", plan->snapshot->is_joint, "confirmed", plan->snapshot->is_confirmed, "changes",
        acts_describe(&plan->acts, ACTS_PLANNED_HERE), "admitted", list_of(plan->admitted),
        "expelled", list_of(plan->expelled), "ending_capabilities", ending_capabilities(plan),
        "ending_leases", list_leases(plan, true), "left_over_leases", list_leases(plan, false),
        "warnings", list_of(plan->warnings), "next_steps", list_of(plan->next_steps));

    (void)json_object_set_new(json, "ending_objects", list_objects(plan, OBJECT_ENDS));
    (void)json_object_set_new(json, "stranded_objects", list_objects(plan, OBJECT_IS_STRANDED));
    effects_add(json, &plan->forecast, plan->lease_ends);
    return json;
}

static void print_set(FILE *file, const char *label, json_t *set)
{
    for (void *at = json_object_iter(set); at != nullptr; at = json_object_iter_next(set, at))
        (void)fprintf(file, "%s%s\n", label, json_object_iter_key(at));
    (void)fflush(file);
}

void plan_print(const struct plan *plan)
{
    json_t *json = plan_json(plan);

    (void)printf(plan->acts.n > 0 ? "changes to namespace %s:\n"
                                  : "no changes: namespace %s is as the file describes it\n",
                 plan->file->space);
    acts_print(&plan->acts, ACTS_PLANNED_HERE, plan->snapshot->names, plan->snapshot->name_members);
    (void)effects_print(json);
    json_decref(json);
    if (plan->acts.n > 0)
        (void)printf("\n");
    print_set(stdout, "admits the member ", plan->admitted);
    print_set(stdout, "expels the member ", plan->expelled);
    print_set(stdout, "afterwards: ", plan->next_steps);
    print_set(stderr, "apm2: warning: ", plan->warnings);
}
