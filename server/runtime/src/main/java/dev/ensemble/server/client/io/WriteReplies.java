package dev.ensemble.server.client.io;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.TxnResult;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

public final class WriteReplies {
    private WriteReplies() {}

    public static Reply of(Request.Write request, TxnResult result) {
        return switch (result) {
            case TxnResult.Created(String path, var stat) ->
                    hasStat(request) ? new Reply.Created(path, stat) : new Reply.Path(path);
            case TxnResult.Changed(var stat) -> new Reply.Stats(stat);
            case TxnResult.Deleted(), TxnResult.Checked(), TxnResult.SessionClosed _ ->
                    new Reply.Empty();
            case TxnResult.Multi(var results) -> new Reply.Multi(parts(request, results));
            case TxnResult.Failed(Code code) -> new Reply.Failed(code);
            case TxnResult.FailedMulti(var codes) -> new Reply.Multi(failed(codes));
            case TxnResult.Configured(var ensemble, var stat) ->
                    new Reply.Data(ensemble.text().getBytes(StandardCharsets.UTF_8), stat);
            case TxnResult.Attached _ ->
                    throw new IllegalStateException(
                            "a session was attached in answer to " + request);
        };
    }

    private static boolean hasStat(Request.Write request) {
        return !(request instanceof Request.Create create)
                || create.op() != Request.CreateOp.CREATE;
    }

    private static List<Reply> parts(Request.Write request, List<TxnResult> results) {
        if (!(request instanceof Request.Multi(var requests))
                || requests.size() != results.size()) {
            throw new IllegalStateException(results.size() + " results answer " + request);
        }
        var replies = new ArrayList<Reply>(results.size());
        for (int i = 0; i < results.size(); i++) {
            replies.add(of(requests.get(i), results.get(i)));
        }
        return replies;
    }

    private static List<Reply> failed(List<Code> codes) {
        return codes.stream().<Reply>map(Reply.Failed::new).toList();
    }
}
