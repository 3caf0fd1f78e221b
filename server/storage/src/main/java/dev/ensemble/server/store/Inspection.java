package dev.ensemble.server.store;

import dev.ensemble.server.codec.StateCodec;
import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.log.LogFormat;
import dev.ensemble.server.store.log.LogScan;
import dev.ensemble.server.store.log.Truncation;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.store.state.RocksEngine;
import dev.ensemble.server.tree.StateChange;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/// Prints the content of a member's data directory, for `ensemble inspect`. Works on corrupt data
/// and beside a running member, and changes nothing.
///
/// The methods return whether everything that they read is intact.
public final class Inspection {
    private final Path directory;
    private final FileSystemDisk disk;
    private final PrintWriter out;

    /// @throws StoreException if `directory` is not a data directory
    public Inspection(Path directory, PrintWriter out) throws IOException {
        this.directory = directory;
        this.disk = FileSystemDisk.openReadOnly(directory);
        this.out = out;
        boolean anything =
                disk.list(Disk.ROOT).stream()
                        .anyMatch(name ->
                                name.equals(IdentityFile.FILE.name())
                                        || name.contains(CurrentDirectories.FILE.name())
                                        || name.startsWith(AsideFiles.PREFIX)
                                        || CurrentDirectories.isData(name));
        if (!anything) {
            throw new StoreException(
                    directory
                            + " is not a member's data directory: it contains neither the"
                            + " files identity and CURRENT nor directories state.N and"
                            + " log.N");
        }
    }

    /// Prints identity, epochs and the names of the directories in use.
    public boolean identity() throws IOException {
        boolean good = true;
        for (String name :
                List.of(
                        IdentityFile.FILE.name(),
                        EpochsFile.NAME,
                        CurrentDirectories.FILE.name())) {
            out.println(name + ":");
            if (!disk.exists(name)) {
                out.println("  missing");
                good = false;
                continue;
            }
            if (name.equals(EpochsFile.NAME)) {
                good &= EpochsFile.print(disk, out);
                continue;
            }
            var file = new KeyValueFile(name);
            new String(disk.read(name), StandardCharsets.UTF_8)
                    .lines()
                    .forEach(line -> out.println("  " + line));
            try {
                file.read(disk);
            } catch (CorruptDataException | StoreException e) {
                out.println("  BAD: " + e.getMessage());
                good = false;
            }
        }
        return good;
    }

    /// Prints the batches of the log.
    ///
    /// @param entries whether to print each transaction too
    public boolean log(boolean entries) throws IOException {
        boolean good = true;
        for (String name : inForce("log.")) {
            good &= log(name, entries);
        }
        LogDamage damage = SuspectFiles.read(disk, 0);
        if (damage != null) {
            out.println("BAD: the log awaits repair; it once reached " + damage.reach());
        }
        for (String name : AsideFiles.unused(disk, "log")) {
            log(name, entries);
        }
        return good && damage == null;
    }

    private boolean log(String name, boolean entries) throws IOException {
        out.println(name + (CurrentDirectories.isData(name) ? ":" : " (not in use):"));
        if (!disk.exists(name)) {
            out.println("  missing");
            return false;
        }
        if (Truncation.isPending(disk, name)) {
            out.println("  a truncation was interrupted; the next start completes it");
        }
        long first = LogScan.firstZxid(disk, name);
        out.println("  begins behind " + Zxid.text(first));
        LogScan scan = LogScan.readAll(disk, name, first, new Printer(entries));
        out.println(
                "  ends at "
                        + Zxid.text(scan.end())
                        + ", known to be committed "
                        + Zxid.text(scan.committed()));
        if (scan.readableZxid() > scan.end()) {
            out.println("  has intact batches up to " + Zxid.text(scan.readableZxid()));
        }
        List<String> defects =
                CurrentDirectories.isData(name) ? scan.defects() : scan.defectsOfUnusedLog();
        defects.forEach(defect -> out.println("  BAD: " + defect));
        return defects.isEmpty();
    }

    private final class Printer implements LogScan.Visitor {
        private final TxnCodec codec = new TxnCodec();
        private final boolean entries;

        Printer(boolean entries) {
            this.entries = entries;
        }

        @Override
        public void batch(String segment, LogFormat.BatchHeader header) {
            out.println(
                    "  "
                            + segment
                            + " at "
                            + header.offset()
                            + ": "
                            + header.count()
                            + " behind "
                            + Zxid.text(header.previous())
                            + ", "
                            + header.length()
                            + " bytes, committed "
                            + Zxid.text(header.committed()));
        }

        @Override
        public void otherEntry(long zxid, byte[] payload) {
            entry(zxid, payload);
        }

        @Override
        public void entry(long zxid, byte[] payload) {
            if (!entries) {
                return;
            }
            String text;
            try {
                Payload decoded = codec.decode(payload);
                TxnHeader header = decoded.header();
                text =
                        "session 0x"
                                + Long.toHexString(header.session())
                                + " from "
                                + header.origin()
                                + " at "
                                + Instant.ofEpochMilli(header.timeMillis())
                                + " "
                                + describe(decoded.txn());
            } catch (IllegalArgumentException e) {
                text = "cannot be read: " + e.getMessage();
            }
            out.println("    " + Zxid.text(zxid) + " " + payload.length + " bytes " + text);
        }
    }

    /// Returns a description of a transaction, without client data.
    private static String describe(Txn txn) {
        return switch (txn) {
            case Txn.Create create -> "create " + create.path();
            case Txn.Delete(String path) -> "delete " + path;
            case Txn.SetData setData ->
                    "setData " + setData.path() + " to version " + setData.version();
            case Txn.SetAcl setAcl -> "setAcl " + setAcl.path();
            case Txn.Check(String path) -> "check " + path;
            case Txn.SetCounters set ->
                    "setCounters " + set.path() + " next child " + set.childrenCreated();
            case Txn.Multi(List<Txn> parts) ->
                    "multi " + parts.stream().map(Inspection::describe).toList();
            case Txn.Rejected(var code) -> "refused " + code;
            case Txn.RejectedMulti(var codes) -> "refused multi " + codes;
            case Txn.CreateSession create -> "createSession of " + create.timeoutMillis() + " ms";
            case Txn.AttachSession(int timeoutMillis) ->
                    "attachSession of " + timeoutMillis + " ms";
            case Txn.CloseSession(List<String> ephemerals) -> "closeSession " + ephemerals;
            case Txn.Configure(var ensemble) -> "configure " + ensemble.members().values();
        };
    }

    /// Prints a summary of the checkpoint.
    ///
    /// @param znodes whether to print each znode too
    public boolean state(boolean znodes) throws IOException {
        boolean good = true;
        for (String name : inForce("state.")) {
            good &= state(name, znodes);
        }
        for (String name : AsideFiles.unused(disk, "state")) {
            state(name, znodes);
        }
        return good;
    }

    private boolean state(String name, boolean znodes) throws IOException {
        out.println(name + (CurrentDirectories.isData(name) ? ":" : " (not in use):"));
        if (!disk.exists(name)) {
            out.println("  missing");
            return false;
        }
        try (RocksEngine engine = RocksEngine.openReadOnly(directory.resolve(name))) {
            return state(engine, znodes);
        } catch (CorruptDataException e) {
            out.println("  BAD: " + e.getMessage());
            return false;
        }
    }

    private boolean state(CheckpointEngine engine, boolean znodes) throws IOException {
        long[] counts = new long[3];
        engine.forEach((key, value) -> {
            try {
                switch (StateCodec.change(key, value)) {
                    case StateChange.PutZnode node -> {
                        counts[0]++;
                        if (znodes) {
                            byte[] data = node.data();
                            out.println(
                                    "  "
                                            + node.path()
                                            + " czxid "
                                            + Zxid.text(node.czxid())
                                            + " mzxid "
                                            + Zxid.text(node.mzxid())
                                            + " version "
                                            + node.version()
                                            + (data == null
                                                    ? " null"
                                                    : " " + data.length + " bytes"));
                        }
                    }
                    case StateChange.PutSession _ -> counts[1]++;
                    case StateChange.PutEnsemble(var ensemble) ->
                            ensemble.text().lines().forEach(line -> out.println("  " + line));
                    case StateChange.SetZxid(long zxid) -> out.println("  of " + Zxid.text(zxid));
                    case StateChange.RemoveZnode _, StateChange.RemoveSession _ -> {}
                }
            } catch (IllegalArgumentException e) {
                counts[2]++;
                out.println("  BAD: a key of " + key.length + " bytes: " + e.getMessage());
            }
        });
        out.println("  " + counts[0] + " znodes, " + counts[1] + " sessions");
        return counts[2] == 0;
    }

    /// Returns the directory in use, or all directories of this kind if `CURRENT` cannot be read.
    private List<String> inForce(String kind) throws IOException {
        try {
            CurrentDirectories current = CurrentDirectories.read(disk);
            return List.of(kind.equals("log.") ? current.logDirectory() : current.stateDirectory());
        } catch (IOException e) {
            out.println("CURRENT cannot be read, so everything is shown: " + e.getMessage());
            return disk.list(Disk.ROOT).stream().filter(name -> name.startsWith(kind)).toList();
        }
    }
}
