using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Threading.Channels;
using Google.Protobuf;
using Hive.Etcd.Messages;
using Hive.Etcd.Rpc;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;

namespace Hive.Etcd.Services.Auth;

/// <summary>
/// Tokens in the form of etcd's "simple" ones: sixteen random letters, a dot, a number. Each is a
/// side record of the store, so that every member accepts it. The record's name is a digest of the
/// token, so a backup contains no usable token. Lifetimes use log time. Use in the second half of a
/// token's life extends it; one log entry covers all such uses. The leader removes expired tokens.
/// </summary>
internal sealed class SimpleTokens : IAsyncDisposable
{
    private const int Letters = 16;
    private const int RenewalsAhead = 1024;
    private const int RemovedAtOnce = 256;
    private static readonly byte[] Prefix = Encoding.ASCII.GetBytes("etcd/token/");

    private readonly IQueen _queen;
    private readonly EtcdServerOptions _options;
    private readonly ConcurrentDictionary<string, Known> _known = new(StringComparer.Ordinal);
    private readonly Channel<string> _renewals =
        Channel.CreateBounded<string>(new BoundedChannelOptions(RenewalsAhead) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly LoopGroup _loops;

    public SimpleTokens(IQueen queen, EtcdServerOptions options)
    {
        (_queen, _options) = (queen, options);
        _loops = options.Loops.Start(
            new BackgroundLoop("token-renewal", RenewUsedAsync),
            queen.WhileLeading("token-expiry", RemoveEndedAsync));
    }

    /// <summary>True if the text has the form of a simple token. A JSON web token has two dots.</summary>
    public static bool HasForm(string token) =>
        token.IndexOf('.', StringComparison.Ordinal) == Letters
            && long.TryParse(token.AsSpan(Letters + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _);

    public async ValueTask<RpcResult<string>> GiveAsync(TokenClaims claims, CancellationToken cancellation)
    {
        if (_queen.Store.Snapshot().Records(Prefix).Take(_options.Limits.SimpleTokens).Count() == _options.Limits.SimpleTokens)
        {
            return EtcdErrors.TooManyRequests;
        }
        var letters = RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz", Letters);
        var token = string.Create(CultureInfo.InvariantCulture, $"{letters}.{_queen.Store.AppliedIndex.Value}");
        var code = await WriteAsync(token, 0, Record(claims), cancellation);
        return code == QueenCode.Ok ? token : EtcdErrors.Of(code);
    }

    public TokenClaims? Read(string token)
    {
        var now = _queen.Now.Log;
        if (!_known.TryGetValue(token, out var known) || known.Expires <= now)
        {
            if (Find(token) is not { } found) return null;
            known = new Known(new TokenClaims(found.Token.User, found.Token.Revision), new LogTime(found.Token.Expires));
            if (known.Expires <= now) return null;
            if (_known.Count >= _options.Limits.TokensRemembered) _known.Clear();
            _known[token] = known;
        }
        if (known.Expires - now < _options.AuthTokenLife / 2 && known.TryMarkRenewing()) _renewals.Writer.TryWrite(token);
        return known.Claims;
    }

    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    private async Task RenewUsedAsync(LoopRun run)
    {
        await foreach (var token in run.EachAsync(_renewals.Reader.ReadAllAsync(run.Cancellation)))
        {
            if (Find(token) is { } found)
            {
                await WriteAsync(token, found.Version, Record(new TokenClaims(found.Token.User, found.Token.Revision)), run.Cancellation);
            }
            _known.TryRemove(token, out _);
        }
    }

    private async Task RemoveEndedAsync(Term term, LoopRun run)
    {
        while (true)
        {
            await run.PauseAsync(_options.AuthTokenLife / 4);
            var now = _queen.Now.Log.Ticks;
            foreach (var (name, version, value) in _queen.Store.Snapshot().Records(Prefix)
                .Where(record => AuthToken.Parser.ParseFrom(record.Value.Span).Expires <= now).Take(RemovedAtOnce))
                await _queen.ProposeAsync(_queen.InTerm(term, new SetRecordCommand(name, version, default)), run.Cancellation);
        }
    }

    private AuthToken Record(TokenClaims claims) =>
        new() { User = claims.User, Revision = claims.Revision, Expires = (_queen.Now.Log + _options.AuthTokenLife).Ticks };

    private async ValueTask<QueenCode> WriteAsync(string token, long version, AuthToken record, CancellationToken cancellation) =>
        (await _queen.ProposeAsync(new SetRecordCommand(Name(token), version, record.ToByteArray()), cancellation)).Code;

    private (long Version, AuthToken Token)? Find(string token) =>
        _queen.Store.Snapshot().Record(Name(token)) is { } record ? (record.Version, AuthToken.Parser.ParseFrom(record.Value.Span)) : null;

    private static byte[] Name(string token) => [.. Prefix, .. SHA256.HashData(Encoding.UTF8.GetBytes(token))];

    private sealed class Known(TokenClaims claims, LogTime expires)
    {
        private int _renewing;

        public TokenClaims Claims { get; } = claims;
        public LogTime Expires { get; } = expires;

        public bool TryMarkRenewing() => Interlocked.Exchange(ref _renewing, 1) == 0;
    }
}
