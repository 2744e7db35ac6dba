import pyroscope
from django.urls import resolve


def label_endpoint(get_response):
    def middleware(request):
        with pyroscope.tag_wrapper({"endpoint": resolve(request.path_info).url_name}):
            return get_response(request)

    return middleware
