#include "services/consensus/streams/stream_question.h"

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_read.h"
#include "common/platform/json/read_json.h"

static const char *check(const struct wire_stream_request *request,
                         struct stream_question *ret_question)
{
    struct stream_question question = {
        .from = request->from,
        .wait_ms = request->wait_ms,
        .id = request->id,
        .has_only_folders = (request->flags & READ_FOLDERS) != 0,
        .takes_signers = (request->flags & READ_SIGNERS) != 0,
        .wakes = (request->flags & READ_WAKES) != 0,
        .is_witness = (request->flags & READ_WITNESS) != 0,
    };

    if ((request->flags & ~(uint64_t)READ_STREAM_FLAGS) != 0)
        return "flags: this version does not know all of them";
    if (!span_to_text(request->space, question.space, sizeof(question.space)))
        return "namespace: must be a text of 1 to 64 bytes";
    if (request->kind >= STREAM_KINDS)
        return "kind: must be \"changes\", \"records\" or \"objects\"";
    if (request->from > INT64_MAX)
        return "from: must be a record's number";
    if (request->wait_ms > STREAM_WAIT_MAX_MS)
        return "wait_ms: must be a number from 0 to 10000";
    if (!stream_filter_decode(request->filter, &question.filter))
        return "filter: must be at most 400 keys of 4 bytes each";
    question.kind = (enum stream_kind)request->kind;
    *ret_question = question;
    return nullptr;
}

const char *stream_question_read(struct read_request *request, struct stream_question *ret_question)
{
    UNCLEARED uint8_t filter[STREAM_KEYS_MAX * STREAM_KEY_BYTES];
    struct wire_stream_request translated;
    char within[sizeof(ret_question->within)] = "";

    if (read_request_is_typed(request))
        return check(&request->message->stream_request, ret_question);
    const json_t *args =
        json_has_few_values(request->args.text) ? query_json(&request->args) : nullptr;
    const char *flaw = read_json_parse_stream(args, filter, &translated);
    if (flaw == nullptr && json_object_get(args, "within") != nullptr &&
        !json_field_text(args, "within", within, sizeof(within)))
        flaw = "within: must be a text of 1 to 256 bytes";
    if (flaw == nullptr)
        flaw = check(&translated, ret_question);
    if (flaw == nullptr)
        memcpy(ret_question->within, within, sizeof(within));
    return flaw;
}
