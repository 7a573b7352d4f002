using Hive.Api.Authentication.Oidc;
using Hive.Api.Authentication;
using Hive.Api.Storage;
using Microsoft.Extensions.Logging;

namespace Hive.Api;

/// <summary>The <see cref="Authenticator"/> and its sources, which the endpoints that issue credentials share with it.</summary>
internal sealed class CredentialSources : IDisposable
{
    public CredentialSources(ObjectStorage storage, StoreClient store, ApiServerOptions options, ILogger log)
    {
        TimeProvider time = options.Time;
        Tokens = ServiceAccountTokens.OfCluster(options.ServiceAccountKey);
        Bootstrap = new BootstrapTokens(storage, store, time);
        Removed = new RemovedNodes(storage, store, time);
        People = new IdTokens(time, log);
        Browsers = new BrowserSessionTable(options.Limits, time);
        var certificates = new ClientCertificates(options.Tls.Trust, options.Limits, time);
        ExpiredNodes = certificates.ExpiredNodes;
        Authenticator = new Authenticator(certificates, Tokens, Bootstrap, Removed, storage, store, People, Browsers, time);
    }

    public ServiceAccountTokens Tokens { get; }
    public BootstrapTokens Bootstrap { get; }
    public RemovedNodes Removed { get; }
    public ExpiredNodeCertificates ExpiredNodes { get; }
    public IdTokens People { get; }
    public BrowserSessionTable Browsers { get; }
    public Authenticator Authenticator { get; }

    public void Dispose() => People.Dispose();
}
