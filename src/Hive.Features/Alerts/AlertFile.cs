using System.Text.Json;
using Hive.Alerts;
using Hive.Platform;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Features.Alerts;

/// <summary>Holds <see cref="KeptAlerts"/>, and writes them in the background, because the disk may be the trouble.</summary>
internal sealed class AlertFile
{
    private readonly string _path;
    private readonly ILogger _log;
    private KeptAlerts _written;
    private bool _hasComplained;

    public AlertFile(string path, ILogger log)
    {
        (_path, _log) = (path, log);
        Kept = _written = Read() ?? new KeptAlerts(0, [], [], Ledger.Empty);
    }

    public KeptAlerts Kept { get; private set; }

    public Task Writing { get; private set; } = Task.CompletedTask;

    /// <summary>Copies the receivers and silences of a state. True if they have changed.</summary>
    public bool Follow(StoreSnapshot at)
    {
        ReadOnlySpan<byte> secret = AlertRecords.ValueOf(at, AlertRecords.SecretKey).Span;
        ReadOnlySpan<byte> silences = AlertRecords.ValueOf(at, AlertRecords.SilencesKey).Span;
        bool isSame = secret.SequenceEqual(Kept.Secret) && silences.SequenceEqual(Kept.Silences);
        if (isSame && at.Revision.Value >= Kept.Revision) return false;
        Kept = new KeptAlerts(at.Revision.Value, secret.ToArray(), silences.ToArray(), Kept.Own);
        return true;
    }

    public void Save(Ledger own)
    {
        KeptAlerts kept = Kept = Kept with { Own = own };
        if (Writing.IsCompleted && kept != _written) Writing = Task.Run(() => Write(kept));
    }

    private KeptAlerts? Read()
    {
        try
        {
            return File.Exists(_path) ? AlertJson.Read(SystemFile.ReadBytes(_path), AlertJson.Default.KeptAlerts) : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.AlertsNotKept(failure.Message);
            return null;
        }
    }

    private void Write(KeptAlerts kept)
    {
        try
        {
            WholeFiles.Write(_path, JsonSerializer.SerializeToUtf8Bytes(kept, AlertJson.Default.KeptAlerts));
            (_written, _hasComplained) = (kept, false);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!_hasComplained) _log.AlertsNotKept(failure.Message);
            _hasComplained = true;
        }
    }
}
