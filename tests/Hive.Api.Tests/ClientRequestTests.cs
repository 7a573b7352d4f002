using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

public sealed class ClientRequestTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    [Fact]
    public Task Requests_of_real_clients_get_the_answers_of_kubernetes() => new ClientRequests(api.Admin).CheckAsync(isHive: true);
}
