using System.IO.Pipelines;
using Hive.Api.Protocol;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Xunit;

namespace Hive.Api.Tests;

public sealed class RequestBodyTests
{
    /// <summary>The server closes the body before it cancels the request, so only the body says why it cannot be read.</summary>
    [Fact]
    public async Task Body_of_a_cancelled_request_means_that_the_client_has_left()
    {
        var pipe = new Pipe();
        await pipe.Writer.CompleteAsync(new IOException("The client reset the request stream."));
        var context = new DefaultHttpContext();
        context.Features.Set<IRequestBodyPipeFeature>(new Body(pipe.Reader));

        await Assert.ThrowsAsync<ConnectionAbortedException>(
            () => RequestBody.ReadAsync(context, 100, TimeSpan.FromMinutes(1), _ => true, CancellationToken.None).AsTask());
    }

    private sealed class Body(PipeReader reader) : IRequestBodyPipeFeature
    {
        public PipeReader Reader => reader;
    }
}
