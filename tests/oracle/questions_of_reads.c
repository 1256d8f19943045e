/* Random keys try every kind of read, and the product has to decide as the model does. */
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/stream/stream_filter.h"
#include "services/consensus/authority/lookup/read_right.h"
#include "tests/oracle/model/reads.h"
#include "tests/oracle/trial.h"

constexpr unsigned PARTS_MAX = 3;
constexpr unsigned N_READERS = 2;

static const struct {
    enum read_subject subject;
    const char *text;
} kinds[READ_KINDS] = {
    [READS_EVERYTHING] = {SUBJECT_EVERYTHING, "everything"},
    [READS_CLUSTER] = {SUBJECT_CLUSTER, "the cluster"},
    [READS_ACTIVITY] = {SUBJECT_ACTIVITY, "the activity"},
    [READS_CONSORTIUM] = {SUBJECT_CONSORTIUM, "the consortium"},
    [READS_NAME] = {SUBJECT_NAME, "the name"},
    [READS_RANGE] = {SUBJECT_RANGE, "the range"},
    [READS_LEASE] = {SUBJECT_LEASE, "the lease"},
    [READS_TYPE] = {SUBJECT_TYPE, "the type"},
    [READS_CAPABILITY] = {SUBJECT_CAPABILITY, "the capability"},
    [READS_KEY] = {SUBJECT_KEY, "a key"},
    [READS_ROOM] = {SUBJECT_OWN_KEY, "a key's room"},
    [READS_REFUSAL] = {SUBJECT_REFUSAL, "a refusal"},
    [READS_RECORD] = {SUBJECT_RECORD, "a record"},
};

static struct span draw_name_or_prefix(struct draw *draw)
{
    const struct span name = draw_one_in(draw, 2) ? draw_name(draw) : draw_prefix(draw);

    return name.size > 0 && name.size <= EVENT_RESOURCE_MAX ? name : span_of_text("a");
}

/* Half of the ranges end right behind their prefix. */
static struct span draw_end(struct draw *draw, struct span from)
{
    if (draw_one_in(draw, 2) || from.data[from.size - 1] == '~')
        return draw_one_in(draw, 4) ? NO_NAME : draw_name_or_prefix(draw);
    return text_of("%.*s%c", (int)from.size - 1, from.data, from.data[from.size - 1] + 1);
}

static struct span encode(enum event_type type, const union event_payload *payload)
{
    static uint8_t bytes[8 * KIB];
    const size_t size =
        event_encode(&(struct event_head){.type = type}, payload, bytes, sizeof(bytes));

    MUST(size > 0);
    return span_of(bytes, size);
}

static struct span draw_transaction_about(struct draw *draw, struct model_read *parts, uint32_t n)
{
    static struct object_edits edits;
    uint8_t bytes[4 * KIB];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    for (edits.n = 0; edits.n < n; edits.n++) {
        struct model_read *part = &parts[edits.n];
        struct object_edit *edit = &edits.list[edits.n];
        *edit = (struct object_edit){draw_one_in(draw, 2) ? OBJECT_DELETE : OBJECT_COMPARE,
                                     .name = part->name};
        if (!draw_one_in(draw, 3))
            continue;
        part->kind = READS_RANGE;
        edit->to = part->to = draw_end(draw, part->name);
        edit->count = 1;
        edit->action = edit->action == OBJECT_DELETE ? OBJECT_DELETE_RANGE : OBJECT_COMPARE;
    }
    object_edits_write(&edits, &writer);
    return encode(EVENT_ObjectsTransacted,
                  &(union event_payload){.ObjectsTransacted.changes = span_of(bytes, writer.size)});
}

/* Returns an event record, and tells the model which names it is about. */
static struct span draw_event(struct draw *draw, struct model_read *read, struct model_read *parts)
{
    for (uint32_t i = 0; i < PARTS_MAX; i++)
        parts[i] = (struct model_read){READS_NAME, .name = draw_name_or_prefix(draw)};
    read->parts = parts;
    read->n_parts = draw_below(draw, PARTS_MAX + 1);
    read->name = read->n_parts > 0 ? parts[0].name : NO_NAME;
    if (read->n_parts == 0)
        return encode(EVENT_CapabilityRevoked,
                      &(union event_payload){.CapabilityRevoked.capability_id = parts[0].name});
    if (read->n_parts == 1 && draw_one_in(draw, 2))
        return encode(EVENT_LeaseReleased,
                      &(union event_payload){.LeaseReleased.resource = parts[0].name});
    if (read->n_parts == 2 && draw_one_in(draw, 2))
        return encode(EVENT_ObjectsRemoved,
                      &(union event_payload){.ObjectsRemoved.names =
                                                 text_of("%.*s %.*s", SPAN_ARGS(parts[0].name),
                                                         SPAN_ARGS(parts[1].name))});
    return draw_transaction_about(draw, parts, read->n_parts);
}

static const char *try_read(const struct read_scope *scope, struct model_read read,
                            struct draw *draw)
{
    const struct model_capability *capability = nullptr;
    const struct model_lease *lease = nullptr;
    struct model_read parts[PARTS_MAX];
    struct span event = NO_NAME;

    read.name = draw_name_or_prefix(draw);
    read.to = draw_end(draw, read.name);
    read.other = draw_key(draw);
    read.is_of_t0 = draw_one_in(draw, 4);
    if (read.kind == READS_LEASE)
        PICK(lease, draw, leases, it->resource, true);
    if (read.kind == READS_CAPABILITY)
        PICK(capability, draw, capabilities, it->id, true);
    if (lease != nullptr || capability != nullptr)
        read.name = lease != nullptr ? lease->resource : capability->id;
    if (read.kind == READS_REFUSAL || read.kind == READS_RECORD)
        event = draw_event(draw, &read, parts);
    const struct read_item item = {kinds[read.kind].subject,
                                   read.name,
                                   read.to,
                                   event,
                                   read.kind == READS_CAPABILITY ? (struct key){{0}} : read.other,
                                   read.is_of_t0};
    if (read_right_allows(scope, &item) == model_may_read(draw->model, read))
        return nullptr;
    return mem_printf("key %u %s read %s %.*s", read.reader.b[1],
                      model_may_read(draw->model, read) ? "cannot" : "can", kinds[read.kind].text,
                      SPAN_ARGS(read.name));
}

/* ---- the promise of model/promises.h, which uses none of the model's rules for reads ---- */

static const char *pry(const struct read_scope *scope, const struct key *reader,
                       const struct key *owner, struct span name)
{
    const struct span end =
        text_of("%.*s%c", (int)name.size - 1, name.data, name.data[name.size - 1] + 1);
    const struct span event =
        encode(EVENT_LeaseReleased, &(union event_payload){.LeaseReleased.resource = name});
    const struct span shared = span_of_text("a");
    const struct read_item items[] = {
        {.subject = SUBJECT_EVERYTHING},
        {SUBJECT_NAME, .name = name},
        {SUBJECT_RANGE, .name = name, .to = end},
        {SUBJECT_RANGE, .name = shared, .to = end},
        {SUBJECT_RANGE, .name = shared},
        {SUBJECT_LEASE, .name = name},
        {SUBJECT_TYPE, .name = name},
        {SUBJECT_OWN_KEY, .key = *owner},
        {SUBJECT_REFUSAL, .event = event, .key = *reader},
        {SUBJECT_RECORD, .event = event, .key = *owner},
    };

    for (size_t i = 0; i < N_ELEMENTS(items); i++)
        if (read_right_allows(scope, &items[i]))
            return mem_printf("broken promise `private_read`: key %u of %s reads %.*s in way %zu",
                              reader->b[1], company_of_key(reader).data, SPAN_ARGS(name), i + 1);
    return nullptr;
}

static const char *pry_as(const struct authority *authority, const struct draw *draw,
                          const struct key *reader)
{
    const struct read_scope scope =
        read_scope_of(authority, reader, draw->space_name, draw->model->time_ms);
    const struct span company = company_of_key(reader);

    for (uint32_t i = 0; i < N_COMPANIES; i++) {
        const struct key owner = key_numbered(i);
        if (!span_eq(company_of_key(&owner), company))
            EXPECT_SAME(
                pry(&scope, reader, &owner, text_of("%s/1", private_prefix_of_key(&owner))));
    }
    EACH (lease, draw->model->leases)
        if (lease->space == draw->space && company_of_private_name(lease->resource).size > 0 &&
            !span_eq(company_of_private_name(lease->resource), company))
            EXPECT_SAME(pry(&scope, reader, &lease->issuer, lease->resource));
    EACH (held, draw->model->capabilities)
        if (held->space == draw->space && held->depth > 1 &&
            !span_eq(company_of_key(&held->subject), company) &&
            held == model_capability(draw->model, draw->space, held->id) &&
            read_right_allows(&scope, &(struct read_item){SUBJECT_CAPABILITY, .name = held->id}))
            return mem_printf(
                "broken promise `private_read`: key %u of %s sees the capability %.*s",
                reader->b[1], company.data, SPAN_ARGS(held->id));
    return nullptr;
}

static bool has_private_names(const struct draw *draw)
{
    const struct model_companies *companies = draw->model->parameters.companies;

    return companies != nullptr && span_eq(draw->space_name, span_of_text(companies->space)) &&
           model_limits_reads(draw->model, draw->space);
}

const char *trial_try_reads(const struct authority *authority, struct draw *draw)
{
    for (uint32_t i = 0; i < N_READERS; i++) {
        const struct model_capability *held = nullptr;
        if (i > 0)
            PICK(held, draw, capabilities, it->id, it->state == ROW_LIVE && it->prefix.size > 0);
        struct model_read read = {.reader = held != nullptr ? held->subject : draw_key(draw),
                                  .space = draw->space};
        const struct read_scope scope =
            read_scope_of(authority, &read.reader, draw->space_name, draw->model->time_ms);
        if (has_private_names(draw) && !model_is_t0(&read.reader))
            EXPECT_SAME(pry_as(authority, draw, &read.reader));
        const uint32_t n_rounds = scope.extent == EXTENT_PREFIXES ? 4 : 1;
        for (uint32_t k = 0; k < n_rounds * READ_KINDS; k++) {
            read.kind = (enum model_read_kind)(k % READ_KINDS);
            EXPECT_SAME(try_read(&scope, read, draw));
        }
    }
    return nullptr;
}
