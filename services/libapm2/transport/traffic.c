/* Tracks the progress of one connection's large frames, using the socket's byte counts. */
#include "services/libapm2/transport/traffic.h"

/* An upload is tracked only once this many bytes are unanswered, because reading its progress costs
 * a system call. */
constexpr unsigned UPLOAD_BYTES_MIN = 16 * KIB;

static void update_upload(struct client_upload *upload, const struct io_socket *socket)
{
    const uint64_t n_delivered = io_delivered_bytes(socket);

    if (n_delivered < upload->at) /* libzmq has reconnected, so the upload is lost */
        upload->to = 0;
    upload->at = n_delivered;
}

/* Adds the frame to the running upload, or starts an upload. The acknowledged bytes include the
 * overhead of encryption and `size` does not, so an upload seems to end a little early. */
void traffic_note_sending(struct client_traffic *traffic, const struct io_socket *socket,
                          size_t size)
{
    struct client_upload *upload = &traffic->upload;

    if (upload->at < upload->to) {
        upload->to += size;
    } else if (traffic->unanswered_bytes + size >= UPLOAD_BYTES_MIN) {
        upload->from = upload->at = io_delivered_bytes(socket);
        upload->to = upload->from + size;
    }
}

/* A sample has the total of bytes so far, and a second number that is 0 between frames and changes
 * while a frame progresses. For a download that number is the bytes that the frame still lacks,
 * which its first packet reveals. For an upload it is the bytes acknowledged so far. */
void traffic_measure(struct client_traffic *traffic, const struct io_socket *socket,
                     struct inflow_sample *ret_down, struct inflow_sample *ret_up)
{
    const struct arrival arrival = io_arrival(socket);
    struct client_upload *upload = &traffic->upload;

    if (upload->at < upload->to)
        update_upload(upload, socket);
    *ret_down = (struct inflow_sample){arrival.received_bytes, arrival.lacking_bytes};
    *ret_up =
        (struct inflow_sample){upload->at, upload->at < upload->to ? upload->at - upload->from : 0};
}
