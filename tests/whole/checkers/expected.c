#include "tests/whole/checkers/expected.h"

#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "tests/oracle/model/reads.h"
#include "tests/oracle/model/steps.h"
#include "tests/support/fake_sig.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/run/run.h"

bool selection_has(const struct selection *selection, struct span name)
{
    return (selection->is_prefix ? span_begins : span_eq)(name, span_of_text(selection->name));
}

static void set(json_t *row, const char *name, json_t *value)
{
    MUST(json_object_set_new(row, name, value) == 0);
}

static json_t *number(uint64_t value)
{
    return json_integer((json_int_t)value);
}

static json_t *text(struct span value)
{
    return value.size > 0 ? json_stringn((const char *)value.data, value.size) : json_null();
}

static json_t *hex(const void *id)
{
    return id == nullptr || hash_is_zero(id) ? json_null() : json_of_hex(id, sizeof(struct hash));
}

/* ---- leases, capabilities and actors ---- */

static json_t *value_of(const struct row_field *field, struct row_value value)
{
    if (field->kind == ROW_TEXT || field->kind == ROW_HEX || field->kind == ROW_NOTE)
        return field->kind != ROW_HEX ? text(value.bytes) : hex(value.bytes.data);
    return field->kind == ROW_CHOICE ? json_string(field->choices[value.number])
                                     : number(value.number);
}

static void add_row(json_t *rows, const struct row *row)
{
    const struct row_layout *layout = row_layout(row->table);
    json_t *json = json_object();

    for (uint32_t i = 0; i < layout->n_fields; i++)
        if (layout->fields[i].role == ROLE_FACT)
            set(json, layout->fields[i].name, value_of(&layout->fields[i], row->values[i]));
    if (row->table == ROWS_LEASES)
        set(json, "details",
            json_pack("{s:o, s:o}", "over_ms", number(row->over_at_ms), "expires_ms",
                      number(row->values[ROW_LEASE_EXPIRES_MS].number)));
    set(rows, text_at(json, layout->fields[0].name), json);
}

/* ---- objects ---- */

static json_t *shared_members(const struct object_fact *fact)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "revision", number(fact->revision),
                     "created_revision", number(fact->created), "changes", number(fact->n_changes),
                     "lease", text(fact->lease), "lease_id", hex(&fact->lease_id), "type",
                     text(fact->typed.type), "state", text(fact->typed.state));
}

json_t *object_row(const struct object_fact *fact)
{
    const struct object_typed *typed = &fact->typed;
    json_t *row = shared_members(fact);

    set(row, "value", fact->omits_value ? json_null() : number(fake_digest(1, fact->value)));
    if (typed->type.size > 0)
        set(row, "typed",
            json_pack("[oooooo]", hex(&typed->creator), number(typed->lapses_ms),
                      number(typed->request_revision), number(typed->yes), number(typed->no),
                      number(typed->votes_version)));
    return row;
}

static json_t *voters(struct definition_approvers approvers, uint64_t bits)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < approvers.n_keys; i++)
        if (bits >> i & 1)
            (void)json_array_append_new(list, hex(&approvers.keys[i]));
    return list;
}

static json_t *proven_row(const struct model *model, const struct model_object *object)
{
    const struct hash digest = hash_bytes(object->fact.value);
    json_t *row = shared_members(&object->fact);

    set(row, "value_digest", hex(&digest));
    if (object->type_prefix.size == 0) /* all plain values of the workloads are texts */
        set(row, "value", text(object->fact.value));
    if (object->type_prefix.size == 0 || model->parameters.rules_version < 4)
        return row;
    const struct model_request request = model_request(model, object);
    set(row, "state", text(request.state));
    set(row, "need", number(request.approvers.need));
    if (request.approvers.need > 0) {
        set(row, "requester", hex(&object->fact.typed.creator));
        set(row, "yes", voters(request.approvers, request.yes));
        set(row, "no", voters(request.approvers, request.no));
    }
    return row;
}

static json_t *approval_row(const struct model *model, const struct model_object *object)
{
    const struct model_request request = model_request(model, object);

    return json_pack("{s:o, s:o, s:o, s:i, s:i, s:i}", "state", text(request.state), "revision",
                     number(object->fact.revision), "requester", hex(&object->fact.typed.creator),
                     "need", (int)request.approvers.need, "yes", __builtin_popcountll(request.yes),
                     "no", __builtin_popcountll(request.no));
}

/* A read leaves out the yeses of revoked approvers. A watch shows what is stored. */
static json_t *read_row(const struct model *model, const struct model_object *object)
{
    struct object_fact fact = object->fact;

    if (fact.typed.yes != 0 && model_remaining_yeses(model, object) != fact.typed.yes) {
        fact.typed.yes = model_remaining_yeses(model, object);
        fact.typed.state = model_request(model, object).state;
    }
    return object_row(&fact);
}

static json_t *row_of(const struct model *model, const struct model_object *object,
                      enum subject subject)
{
    if (subject == OF_OBJECT)
        return object_row(&object->fact);
    if (subject == OF_READ_OBJECT) {
        json_t *row = read_row(model, object);
        /* The library asks for the approvers' standing after it has read the object. */
        if (object->fact.typed.yes != 0 &&
            model_type(history_model(), object->space, object->fact.name) != nullptr)
            set(row, "later", read_row(history_model(), object));
        return row;
    }
    return subject == OF_APPROVAL ? approval_row(model, object) : proven_row(model, object);
}

static void add_objects(json_t *rows, const struct model *model, const struct selection *selection)
{
    EACH (object, model->objects) {
        const struct span name = object->fact.name;
        if (object->space == selection->space && selection_has(selection, name))
            (void)json_object_setn_new(rows, (const char *)name.data, name.size,
                                       row_of(model, object, selection->subject));
    }
}

/* ---- the cluster ---- */

static json_t *parameters_row(const struct model_parameters *parameters)
{
    json_t *row = json_pack("{s:o, s:o}", "reads_open",
                            number(parameters->rules_version < 7 && parameters->reads_open),
                            "rules_version", number(parameters->rules_version));

    for (enum limit limit = 0;
         limit < (parameters->rules_version >= 3 ? LIMITS : LIMIT_objects_max); limit++)
        set(row, limit_info(limit)->name, number(parameters->limits[limit]));
    return row;
}

/* The user of this host sees only its own. */
static void add_namespaces(json_t *rows, const struct model *model)
{
    const struct user *user = run.users;

    while (user->host != this_host())
        user++;
    EACH (space, model->spaces)
        if (model_may_read(model, (struct model_read){READS_CLUSTER, user->key,
                                                      .space = INDEX(model->spaces, space)}))
            set(rows, phrase("%.*s", SPAN_ARGS(space->name)).text,
                json_pack("{s:s}", "clock", space->has_wall_clock ? "wall" : "hlc"));
}

json_t *expected_rows(const struct model *model, const struct selection *selection)
{
    json_t *rows = json_object();
    struct row row;

    if (selection->subject <= OF_ACTOR) {
        const enum row_table table = (enum row_table)selection->subject;
        for (uint32_t i = 0; i < model_count_rows(model, table); i++)
            if (model_row(model, table, selection->space, i, &row) &&
                selection_has(selection, row.values[0].bytes))
                add_row(rows, &row);
    } else if (selection->subject == OF_NAMESPACE) {
        add_namespaces(rows, model);
    } else if (selection->subject == OF_PARAMETERS) {
        set(rows, "", parameters_row(&model->parameters));
    } else {
        add_objects(rows, model, selection);
    }
    return rows;
}
