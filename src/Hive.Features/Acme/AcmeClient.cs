using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Platform.Certificates;
using Hive.Platform.Outside;

namespace Hive.Features.Acme;

/// <param name="Orders">The address of the list of its orders. Empty if the authority has none.</param>
internal sealed record AcmeAccount(string Url, string Orders);

/// <summary>The requests of RFC 8555 for one account: directory, nonces and registration. Calls may run side by side.</summary>
internal sealed class AcmeClient(AcmeSetup setup, TimeProvider time, CancellationToken ending) : IDisposable
{
    private const int NonceAttempts = 20, KeptNonces = 8;

    /// <summary>The account is looked up again after this time. Until then, all certificates share the result.</summary>
    private static readonly TimeSpan AccountAge = TimeSpan.FromHours(1), FailureAge = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = new(new OutsideHandler(ForeignTrust.OfBundle(setup.Settings.Get(AcmeSettings.Authority))))
    {
        Timeout = TimeSpan.FromSeconds(90),
        MaxResponseContentBufferSize = 1 << 20,
    };

    private readonly ConcurrentStack<string> _nonces = [];
    private readonly Lock _gate = new();
    private volatile Dictionary<string, string> _directory = [];
    private Task<AcmeAccount>? _account;
    private DateTimeOffset _asked;

    /// <summary>An entry of the directory, which is read with the account. Empty if it is missing.</summary>
    public string UrlOf(string name) => _directory.GetValueOrDefault(name, "");

    public Task<AcmeAccount> AccountAsync()
    {
        lock (_gate)
        {
            TimeSpan life = _account is { IsCompleted: true, IsCompletedSuccessfully: false } ? FailureAge : AccountAge;
            if (_account is not null && time.GetUtcNow() - _asked < life) return _account;
            _asked = time.GetUtcNow();
            return _account = Task.Run(RegisterAsync, ending);
        }
    }

    public Task<AcmeAnswer> GetAsync(string url) => SendAsync(HttpMethod.Get, url, null);

    /// <param name="payload">Null reads the resource.</param>
    public async Task<AcmeAnswer> PostAsync(string url, JsonObject? payload = null)
    {
        AcmeAnswer answer = await SignedAsync(url, (await AccountAsync()).Url, payload);
        lock (_gate)
        {
            if (answer.Error == "accountDoesNotExist") _account = null;
        }
        return answer;
    }

    public void Dispose() => _http.Dispose();

    private async Task<AcmeAccount> RegisterAsync()
    {
        AcmeAnswer directory = (await GetAsync(setup.Settings.Get(AcmeSettings.Directory))).Must();
        _directory = directory.Json.ToDictionary(entry => entry.Key, entry => $"{entry.Value}");
        string url = UrlOf("newAccount");
        string[] contacts = setup.Settings.Get(AcmeSettings.Email) is { Length: > 0 } mail ? [$"mailto:{mail}"] : [];
        JsonObject Contact() => new() { ["contact"] = new JsonArray([.. contacts.Select(one => (JsonNode)one)]) };

        // Some authorities accept the key of an external account only once.
        AcmeAnswer account = await SignedAsync(url, null, new JsonObject { ["onlyReturnExisting"] = true });
        if (account.Code is >= 400 and < 429)
        {
            JsonObject request = Contact();
            request["termsOfServiceAgreed"] = true;
            if (setup.Binding is var (id, secret)) request["externalAccountBinding"] = setup.Key.Bind(url, id, secret);
            account = await SignedAsync(url, null, request);
        }
        else if (account.IsOk && !account.Items("contact").Select(one => $"{one}").SequenceEqual(contacts))
        {
            (await SignedAsync($"{account.Location}", account.Location, Contact())).Must();
        }
        return new($"{account.Must().Location}", $"{account.Json["orders"]}");
    }

    private async Task<AcmeAnswer> SignedAsync(string url, string? account, JsonObject? payload)
    {
        AcmeAnswer? answer = null;
        for (int attempt = 0; attempt < NonceAttempts && answer is null or { Error: "badNonce" }; attempt++)
        {
            if (_nonces.TryPop(out string? nonce))
            {
                answer = await SendAsync(HttpMethod.Post, url, setup.Key.Sign(url, nonce, account, payload));
            }
            else (await SendAsync(HttpMethod.Head, UrlOf("newNonce"), null)).Must();
        }
        return answer ?? throw new AcmeException(new("the authority gives no nonce", EndsOrder: false));
    }

    private async Task<AcmeAnswer> SendAsync(HttpMethod method, string url, JsonObject? body)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? address) || address.Scheme != Uri.UriSchemeHttps)
        {
            throw new AcmeException(new("the authority's answer lacks an https address; check the setting acmeDirectory", EndsOrder: true));
        }
        using var request = new HttpRequestMessage(method, address);
        if (body is not null) request.Content = new StringContent(body.ToJsonString(), new MediaTypeHeaderValue("application/jose+json"));
        using HttpResponseMessage answer = await _http.SendAsync(request, ending);
        IEnumerable<string> Header(string name) => answer.Headers.TryGetValues(name, out IEnumerable<string>? values) ? values : [];
        if (_nonces.Count > KeptNonces) _nonces.Clear();
        if (Header("Replay-Nonce").FirstOrDefault() is { } nonce) _nonces.Push(nonce);
        string? next = Header("Link").SelectMany(line => line.Split(','))
            .FirstOrDefault(link => link.Contains("rel=\"next\"", StringComparison.Ordinal))?.Split(';')[0].Trim(' ', '<', '>');
        string? location = answer.Headers.Location is { } named ? new Uri(address, named).OriginalString : null;
        return new((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(ending), location, next, OutsideHandler.WaitOf(answer));
    }
}
