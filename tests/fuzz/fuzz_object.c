/* The edits of an ObjectsChanged, their history, the envelope of a step, and the facts and changes
 * that validators send. Each is written again as it was read. */
#include "common/pure/event/event.h"
#include "common/pure/object/object_fact.h"
#include "common/pure/step/step.h"
#include "tests/fuzz/fuzz.h"

/* Members may come in any order, so only the second encoding is fixed. A compare drops empty
 * operands. */
static void read_edits(struct span input)
{
    uint8_t once[FUZZ_BYTES_MAX], twice[FUZZ_BYTES_MAX];
    struct writer first = writer_of(once, sizeof(once)), second = writer_of(twice, sizeof(twice));
    struct object_edits edits;

    MUST(object_edits_count(input) <= SMALL_EDITS_MAX);
    (void)event_edits_flaw(EVENT_ObjectsChanged, input);
    if (object_edits_decode(input, OBJECT_EDITS_MAX, &edits) != nullptr)
        return;
    object_edits_write(&edits, &first);
    MUST((first.size == input.size ||
          (first.size < input.size && object_edits_flaw(&edits, SMALL_EDITS_MAX) != nullptr)) &&
         object_edits_decode(span_of(once, first.size), OBJECT_EDITS_MAX, &edits) == nullptr);
    object_edits_write(&edits, &second);
    MUST(span_eq(span_of(once, first.size), span_of(twice, second.size)));
}

static void read_envelope(struct span input)
{
    uint8_t once[FUZZ_BYTES_MAX], twice[FUZZ_BYTES_MAX];
    struct step_envelope envelope;

    if (step_envelope_decode(input, &envelope).verdict != PAYLOAD_OK)
        return;
    const struct span first = span_of(once, step_envelope_encode(&envelope, once, sizeof(once)));
    MUST(first.size == input.size && first.size <= STEP_ENVELOPE_BYTES_MAX + envelope.data.size &&
         step_envelope_decode(first, &envelope).verdict == PAYLOAD_OK);
    MUST(span_eq(first, span_of(twice, step_envelope_encode(&envelope, twice, sizeof(twice)))));
}

static void read_history(struct span input)
{
    uint8_t again[OBJECT_HISTORY_BYTES_MAX];
    struct object_history history;

    if (object_history_decode(input, false, &history) ||
        object_history_decode(input, true, &history))
        MUST(span_eq(input, span_of(again, object_history_encode(&history, again))));
}

static void read_change(struct span input)
{
    uint8_t again[FUZZ_BYTES_MAX];
    struct writer writer = writer_of(again, sizeof(again));
    struct reader reader = reader_of(input);
    struct object_change change;

    if (!object_change_read(&reader, &change))
        return;
    object_change_write(&change, &writer);
    MUST(span_eq(span_of(input.data, (size_t)(reader.at - input.data)),
                 span_of(again, writer.size)));
    MUST(writer.size <= 1 + OBJECT_FACT_HEAD_MAX + change.fact.value.size);
}

static void run(struct span input)
{
    read_edits(input);
    read_envelope(input);
    read_history(input);
    read_change(input);
}

const struct fuzz_target fuzz_target = {.run = run};
