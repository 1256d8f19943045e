#include "common/pure/object/object_edit.h"

#include "common/pure/base/must.h"

#define TEXT(literal) span_of(literal, sizeof(literal) - 1)
#define MALFORMED "must be a list of changes, each a map with a name"

enum member {
    NAME,
    VALUE,
    IF_REVISION,
    DELETE,
    LEASE,
    LEASE_ID,
    TO,
    COUNT,
    COMPARE,
    IS,
    NUMBER,
    SKIP,
    MEMBERS
};
#define HAS(member) (1u << (member))

static const struct {
    const char *text;
    size_t size;
} members[MEMBERS] = {
#define ROW(member, text) [member] = {text, sizeof(text) - 1}
    ROW(NAME, "name"),     ROW(VALUE, "value"),   ROW(IF_REVISION, "if_revision"),
    ROW(DELETE, "delete"), ROW(LEASE, "lease"),   ROW(LEASE_ID, "lease_id"),
    ROW(TO, "to"),         ROW(COUNT, "count"),   ROW(COMPARE, "compare"),
    ROW(IS, "is"),         ROW(NUMBER, "number"), ROW(SKIP, "skip"),
#undef ROW
};

static const struct {
    uint32_t required, optional;
} forms[] = {
    [OBJECT_EXPECT] = {HAS(NAME) | HAS(IF_REVISION), 0},
    [OBJECT_PUT] = {HAS(NAME) | HAS(VALUE), HAS(IF_REVISION) | HAS(LEASE) | HAS(LEASE_ID)},
    [OBJECT_DELETE] = {HAS(NAME) | HAS(DELETE), HAS(IF_REVISION)},
    [OBJECT_EXPECT_RANGE] = {HAS(NAME) | HAS(COUNT) | HAS(IF_REVISION), HAS(TO)},
    [OBJECT_DELETE_RANGE] = {HAS(NAME) | HAS(DELETE) | HAS(COUNT), HAS(TO)},
    [OBJECT_COMPARE] = {HAS(NAME) | HAS(COMPARE) | HAS(IS),
                        HAS(NUMBER) | HAS(VALUE) | HAS(LEASE) | HAS(TO) | HAS(COUNT) | HAS(SKIP)},
    [OBJECT_SKIP] = {HAS(SKIP), 0},
};

static const char *const properties[] = {"revision", "created", "changes",
                                         "value",    "lease",   nullptr};
static const char *const relations[] = {"=", ">", "<", "!=", nullptr};

bool object_relation_holds(enum object_relation relation, int order)
{
    if (relation == OBJECT_GREATER || relation == OBJECT_LESS)
        return relation == OBJECT_GREATER ? order > 0 : order < 0;
    return (order == 0) == (relation == OBJECT_EQUAL);
}

static struct span name_of(enum member member)
{
    return span_of(members[member].text, members[member].size);
}

bool object_name_is_valid(struct span name, size_t max)
{
    for (size_t i = 0; i < name.size; i++)
        if (name.data[i] < 0x21 || name.data[i] > 0x7e)
            return false;
    return name.size > 0 && name.size <= max;
}

/* ---- checks ---- */

static const char *flaw_of_compare(const struct object_edit *edit)
{
    if ((edit->number != 0 && edit->property >= OBJECT_VALUE) ||
        (edit->value.size > 0 && edit->property != OBJECT_VALUE) ||
        (edit->lease.size > 0 && edit->property != OBJECT_LEASE))
        return "a compare of a value takes `value`, of a lease `lease`, and any other `number`";
    if (edit->to.size > 0 && edit->count == 0)
        return "a compare of a range needs a count";
    return edit->number > OBJECT_REVISION_MAX ? "number must be below 2^53" : nullptr;
}

static const char *flaw_of(const struct object_edit *edit, bool is_small)
{
    if (is_small && edit->action > OBJECT_EXPECT_RANGE)
        return "compares, skips and deleted ranges need the type ObjectsTransacted";
    if (edit->action == OBJECT_SKIP)
        return nullptr;
    if (!object_name_is_valid(edit->name, is_small ? SMALL_NAME_MAX : OBJECT_NAME_MAX))
        return is_small ? "a name must be 1 to 512 printable ASCII characters without blanks"
                        : "a name must be 1 to 1792 printable ASCII characters without blanks";
    if (edit->value.size > (is_small ? SMALL_VALUE_MAX : OBJECT_VALUE_MAX))
        return is_small ? "a value has at most 32768 bytes" : "a value has at most 1.5 MiB";
    if (edit->if_revision > OBJECT_REVISION_MAX)
        return "if_revision must be below 2^53";
    if (edit->lease.size > 0 && !object_name_is_valid(edit->lease, EVENT_RESOURCE_MAX))
        return "a lease must be 1 to 256 printable ASCII characters without blanks";
    if (edit->lease.size == 0 && !hash_is_zero(&edit->lease_id))
        return "lease_id needs the lease's resource in `lease`";
    if (edit->to.size > 0 &&
        !object_name_is_valid(edit->to, is_small ? SMALL_BOUND_MAX : OBJECT_BOUND_MAX))
        return is_small
                   ? "the end of a range must be 1 to 513 printable ASCII characters without blanks"
                   : "the end of a range must be 1 to 1793 printable ASCII characters without "
                     "blanks";
    if (edit->count > (is_small ? SMALL_RANGE_MAX : OBJECT_RANGE_MAX))
        return is_small ? "an expected range has at most 128 objects"
                        : "a range has at most 16384 objects";
    return edit->action == OBJECT_COMPARE ? flaw_of_compare(edit) : nullptr;
}

static bool is_written_before(const struct object_edits *edits, uint32_t at)
{
    for (uint32_t i = 0; i < at; i++)
        if (object_edit_writes(&edits->list[i]) &&
            span_eq(edits->list[i].name, edits->list[at].name))
            return true;
    return false;
}

const char *object_edits_repetition(const struct object_edits *edits)
{
    for (uint32_t i = 0; i < edits->n; i++)
        if (object_edit_writes(&edits->list[i]) && is_written_before(edits, i))
            return "one event puts or deletes a name only once";
    return nullptr;
}

static const char *flaw_of_small(const struct object_edits *edits)
{
    uint32_t n_writes = 0, n_expectations = 0;

    for (uint32_t i = 0; i < edits->n; i++) {
        n_writes += object_edit_writes(&edits->list[i]);
        n_expectations += edits->list[i].has_if_revision;
    }
    if (n_writes > SMALL_WRITES_MAX)
        return "one event has at most 16 puts and deletes";
    return n_expectations > SMALL_EXPECTATIONS_MAX ? "one event has at most 16 expectations"
                                                   : object_edits_repetition(edits);
}

/* A bundle that costs more than a block counts as one block, so the ranges need limits here too. */
const char *object_edits_flaw(const struct object_edits *edits, uint64_t n_max)
{
    uint64_t n_deleted = 0, n_tested = 0;

    for (uint32_t i = 0; i < edits->n; i++) {
        const struct object_edit *edit = &edits->list[i];
        const char *flaw = flaw_of(edit, n_max == SMALL_EDITS_MAX);
        if (flaw != nullptr)
            return flaw;
        if (edit->skip >= edits->n - i)
            return "skip must not lead beyond the last change";
        *(edit->action == OBJECT_DELETE_RANGE ? &n_deleted : &n_tested) +=
            edit->count * (1 + edit->value.size / KIB);
    }
    if (n_deleted > OBJECT_RANGE_MAX || n_tested > 2 * OBJECT_RANGE_MAX)
        return "one event deletes ranges of at most 16384 objects, and tests ranges of 32768";
    return n_max == SMALL_EDITS_MAX ? flaw_of_small(edits) : nullptr;
}

/* ---- reading ---- */

static struct span word_at(const char *const *words, unsigned i)
{
    return span_of(words[i], strlen(words[i]));
}

/* Returns the index of the final nullptr for an unknown word. */
static unsigned read_word(struct reader *reader, const char *const *words)
{
    const struct span word = reader_str(reader, ID_BYTES_MAX);
    unsigned i = 0;

    while (words[i] != nullptr && !span_eq(word, word_at(words, i)))
        i++;
    return i;
}

/* False: the value cannot stand for a member that is given. */
static bool read_member(struct reader *reader, enum member member, struct object_edit *edit)
{
    struct span id;

    switch (member) {
    case NAME:
        edit->name = reader_str(reader, SIZE_MAX);
        return true;
    case VALUE:
        edit->value = reader_bin(reader, SIZE_MAX);
        return true;
    case IF_REVISION:
        edit->has_if_revision = true;
        edit->if_revision = reader_u64(reader);
        return true;
    case DELETE:
        return reader_u64(reader) == 1;
    case LEASE:
        edit->lease = reader_str(reader, SIZE_MAX);
        return edit->lease.size > 0;
    case LEASE_ID:
        id = reader_bin(reader, sizeof(edit->lease_id));
        if (id.size == sizeof(edit->lease_id))
            memcpy(edit->lease_id.b, id.data, id.size);
        return !hash_is_zero(&edit->lease_id);
    case TO:
        edit->to = reader_str(reader, SIZE_MAX);
        return edit->to.size > 0;
    case COUNT:
        edit->count = reader_u64(reader);
        return true;
    case COMPARE:
        edit->property = (enum object_property)read_word(reader, properties);
        return properties[edit->property] != nullptr;
    case IS:
        edit->relation = (enum object_relation)read_word(reader, relations);
        return relations[edit->relation] != nullptr;
    case NUMBER:
        edit->number = reader_u64(reader);
        return true;
    case SKIP:
        edit->skip = reader_u64(reader);
        return edit->skip > 0;
    case MEMBERS:
        break;
    }
    return false;
}

static const char *read_edit(struct reader *reader, struct object_edit *edit)
{
    uint32_t seen = 0;

    *edit = (struct object_edit){.action = OBJECT_EXPECT};
    for (uint32_t n = reader_map(reader, MEMBERS); n > 0; n--) {
        const struct span name = reader_str(reader, ID_BYTES_MAX);
        enum member member = NAME;
        while (member < MEMBERS && !span_eq(name, name_of(member)))
            member++;
        if ((seen & HAS(member)) != 0 || !read_member(reader, member, edit))
            return "a change has a member that is unknown, repeated or out of range";
        seen |= HAS(member);
    }
    if (reader->verdict != WIRE_OK)
        return MALFORMED;
    for (; edit->action < N_ELEMENTS(forms); edit->action++)
        if ((seen & ~forms[edit->action].optional) == forms[edit->action].required)
            return nullptr;
    return "a change needs a name and one of value, delete, if_revision, or count with if_revision";
}

static const char *read_edits(struct span bytes, uint64_t n_max, struct object_edits *edits)
{
    struct reader reader = reader_of(bytes);

    edits->n = 0;
    if (bytes.size == 0)
        return nullptr;
    uint32_t n = reader_array(&reader, UINT32_MAX);
    if (n > n_max)
        return n_max == SMALL_EDITS_MAX
                   ? "one event has at most 16 expectations, and 16 puts and deletes"
                   : "one event has at most 512 changes";
    while (edits->n < n) {
        const char *flaw = read_edit(&reader, &edits->list[edits->n++]);
        if (flaw != nullptr)
            return flaw;
    }
    return n > 0 && reader_is_done(&reader) ? nullptr : MALFORMED;
}

const char *object_edits_decode(struct span bytes, uint64_t n_max, struct object_edits *ret_edits)
{
    const char *flaw = read_edits(bytes, n_max, ret_edits);

    return flaw != nullptr ? flaw : object_edits_flaw(ret_edits, n_max);
}

void object_edits_reopen(struct span bytes, struct object_edits *ret_edits)
{
    MUST(read_edits(bytes, OBJECT_EDITS_MAX, ret_edits) == nullptr);
}

uint32_t object_edits_count(struct span payload)
{
    struct reader reader = reader_of(payload);

    for (uint32_t n = reader_map(&reader, UINT32_MAX); n > 0 && reader.verdict == WIRE_OK; n--) {
        if (span_eq(reader_str(&reader, SIZE_MAX), TEXT("changes")))
            return reader_array(&reader, SMALL_EDITS_MAX);
        reader_skip(&reader, EVENT_DEPTH_MAX);
    }
    return 0;
}

/* ---- writing ---- */

static void write_member(struct writer *writer, enum member member, const struct object_edit *edit)
{
    writer_str(writer, name_of(member));
    if (member == NAME || member == LEASE || member == TO)
        writer_str(writer, member == NAME ? edit->name : member == LEASE ? edit->lease : edit->to);
    else if (member == COMPARE || member == IS)
        writer_str(writer, member == IS ? word_at(relations, edit->relation)
                                        : word_at(properties, edit->property));
    else if (member == NUMBER || member == SKIP)
        writer_u64(writer, member == SKIP ? edit->skip : edit->number);
    else if (member == VALUE || member == LEASE_ID)
        writer_bin(writer, member == VALUE ? edit->value : hash_span(&edit->lease_id));
    else
        writer_u64(writer, member == DELETE  ? 1
                           : member == COUNT ? edit->count
                                             : edit->if_revision);
}

static void write_edit(struct writer *writer, const struct object_edit *edit)
{
    uint32_t given =
        (edit->has_if_revision ? HAS(IF_REVISION) : 0) | (edit->lease.size > 0 ? HAS(LEASE) : 0) |
        (hash_is_zero(&edit->lease_id) ? 0 : HAS(LEASE_ID)) | (edit->to.size > 0 ? HAS(TO) : 0) |
        (edit->value.size > 0 ? HAS(VALUE) : 0) | (edit->count > 0 ? HAS(COUNT) : 0) |
        (edit->number > 0 ? HAS(NUMBER) : 0) | (edit->skip > 0 ? HAS(SKIP) : 0);

    given = forms[edit->action].required | (given & forms[edit->action].optional);
    writer_map(writer, (uint32_t)__builtin_popcount(given));
    for (enum member member = NAME; member < MEMBERS; member++)
        if ((given & HAS(member)) != 0)
            write_member(writer, member, edit);
}

void object_edits_write(const struct object_edits *edits, struct writer *writer)
{
    if (edits->n > 0)
        writer_array(writer, edits->n);
    for (uint32_t i = 0; i < edits->n; i++)
        write_edit(writer, &edits->list[i]);
}

/* ---- history ---- */

size_t object_history_encode(const struct object_history *history,
                             uint8_t out[OBJECT_HISTORY_BYTES_MAX])
{
    struct writer writer = writer_of(out, OBJECT_HISTORY_BYTES_MAX);

    for (uint32_t i = 0; i < history->n; i++) {
        if (history->has_edits)
            writer_u64(&writer, history->list[i].edit);
        writer_u64(&writer, history->list[i].created);
        writer_u64(&writer, history->list[i].n_changes);
    }
    MUST(!writer.overflow);
    return writer.size;
}

bool object_history_decode(struct span bytes, bool has_edits, struct object_history *ret_history)
{
    struct reader reader = reader_of(bytes);

    ret_history->has_edits = has_edits;
    for (ret_history->n = 0; ret_history->n < (has_edits ? OBJECT_WRITES_MAX : SMALL_WRITES_MAX) &&
                             !reader_is_done(&reader);) {
        struct object_past *past = &ret_history->list[ret_history->n++];
        past->edit = has_edits ? reader_u64(&reader) : 0;
        past->created = reader_u64(&reader);
        past->n_changes = reader_u64(&reader);
    }
    return reader_is_done(&reader);
}

uint32_t object_names_split(struct span names, struct span ret_names[SMALL_WRITES_MAX])
{
    uint32_t n = 0;

    for (size_t at = 0; at < names.size && n < SMALL_WRITES_MAX; at += ret_names[n++].size + 1) {
        const uint8_t *name = names.data + at, *end = memchr(name, ' ', names.size - at);
        ret_names[n] = span_of(name, end != nullptr ? (size_t)(end - name) : names.size - at);
    }
    return n;
}
